package io.concordkv.client.internal.shard;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.Shard;
import java.util.List;
import java.util.TreeMap;

/// The shards of a sharded keyspace, and the keys that each of them has. Immutable; any thread may
/// use it.
public final class ShardTable {
  private final KeyBuckets buckets;

  /// By their first bucket.
  private final TreeMap<Integer, Shard> shards = new TreeMap<>();

  /// @param keyspace the description of a sharded keyspace with all its shards
  public ShardTable(Keyspace keyspace) {
    buckets = new KeyBuckets(keyspace.getPartitioning());
    keyspace.getShardsList().forEach(shard -> shards.put(first(shard), shard));
    if (!shards.containsKey(0)) {
      throw new IllegalArgumentException("no shard has the first keys of " + keyspace.getName());
    }
  }

  private static int first(Shard shard) {
    int bucket = 0;
    for (int i = 0; i < 2; i++) {
      bucket = bucket << 8 | (i < shard.getFrom().size() ? shard.getFrom().byteAt(i) & 0xff : 0);
    }
    return bucket;
  }

  /// The shard of a key.
  public Shard shard(ByteString key) {
    return shards.floorEntry(buckets.of(key)).getValue();
  }

  /// The last shard that can have keys of `ranges`, which must not be empty.
  public Shard last(List<KeyRange> ranges) {
    int last = 0;
    for (var range : ranges) {
      last =
          Math.max(
              last, buckets.common(range.getKey(), range.getRangeEnd()).orElse(shards.lastKey()));
    }
    return shards.floorEntry(last).getValue();
  }

  /// The shards that can have keys from `key` to before `end`, in their order.
  ///
  /// @param end the exclusive end. An empty one selects only `key`, and a zero byte all keys from
  ///   `key` on
  public List<Shard> shards(ByteString key, ByteString end) {
    var bucket = buckets.common(key, end);
    return bucket.isPresent()
        ? List.of(shards.floorEntry(bucket.getAsInt()).getValue())
        : List.copyOf(shards.values());
  }
}
