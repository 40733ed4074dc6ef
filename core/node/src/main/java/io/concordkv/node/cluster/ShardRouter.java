package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Finds the shards of keys in one keyspace. Immutable; any thread may use it. Two routers are
/// equal if they find the same shards for all keys.
public final class ShardRouter {
  private final Partitioning partitioning;

  /// The buckets of the keys, or null if the keyspace is sharded by range.
  private final @Nullable HashBuckets buckets;

  /// By the first key or bucket of each shard.
  private final TreeMap<Bytes, ShardDescriptor> shards = new TreeMap<>();

  /// @param shards the shards of the keyspace, in any order. Together they have all keys once
  public ShardRouter(KeyspaceDescriptor keyspace, Collection<ShardDescriptor> shards) {
    partitioning = keyspace.partitioning();
    buckets = partitioning.hash() ? new HashBuckets(partitioning) : null;
    shards.stream()
        .filter(shard -> !shard.reserved())
        .forEach(shard -> this.shards.put(shard.from(), shard));
    if (!this.shards.containsKey(Bytes.EMPTY)) {
      throw new IllegalArgumentException("no shard has the first keys of " + keyspace.name());
    }
  }

  /// The shard that knows all uses of a chosen idempotency key.
  public ShardDescriptor homeOfKey(Bytes idempotencyKey) {
    return ofBucket(new HashBuckets(partitioning).homeBucket(idempotencyKey));
  }

  /// The id of the keyspace.
  public int keyspace() {
    return shards.firstEntry().getValue().keyspace();
  }

  /// Whether the keyspace has one shard, which is never split.
  public boolean isWhole() {
    return buckets == null && shards.size() == 1;
  }

  /// All shards, in the order of their ranges.
  public List<ShardDescriptor> all() {
    return List.copyOf(shards.values());
  }

  /// The shard that grants, renews and ends a lease.
  public ShardDescriptor home(long lease) {
    return ofBucket(ShardedLeaseIds.bucket(lease));
  }

  public ShardDescriptor ofBucket(int bucket) {
    return shards.floorEntry(HashBuckets.place(bucket)).getValue();
  }

  /// The shard of a key.
  public ShardDescriptor shard(Bytes key) {
    return shards
        .floorEntry(buckets == null ? key : HashBuckets.place(buckets.bucket(key)))
        .getValue();
  }

  /// The shards that may have keys of `span`, in the order of the shards. If the keyspace is
  /// sharded by hash, a scan in the order of the keys must merge their results.
  public List<ShardDescriptor> shards(Span span) {
    if (span.isEmpty()) {
      return List.of();
    }
    if (span.single()) {
      return List.of(shard(span.key()));
    }
    if (buckets == null) {
      return between(span.key(), span.upper());
    }
    var bucket = buckets.commonBucket(span);
    return bucket == null
        ? List.copyOf(shards.values())
        : List.of(shards.floorEntry(HashBuckets.place(bucket)).getValue());
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ShardRouter router
        && partitioning.equals(router.partitioning)
        && ids().equals(router.ids());
  }

  @Override
  public int hashCode() {
    return ids().hashCode();
  }

  /// The shards by the begin of their ranges.
  private Map<Bytes, Long> ids() {
    var ids = new TreeMap<Bytes, Long>();
    shards.forEach((from, shard) -> ids.put(from, shard.id()));
    return ids;
  }

  /// @param to the exclusive end, or null if the range has no end
  private List<ShardDescriptor> between(Bytes from, @Nullable Bytes to) {
    var tail = shards.tailMap(shards.floorKey(from), true);
    return List.copyOf((to == null ? tail : tail.headMap(to, false)).values());
  }
}
