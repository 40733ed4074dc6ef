package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The rows of a [ShardMap], with an index by name and one by keyspace.
///
/// A cluster has thousands of keyspaces, and a node replays all their changes when it starts. So a
/// change copies the tables in order, which needs no comparisons, and then adapts the indexes only
/// for its own rows.
final class ShardMapIndex {
  final TreeMap<Integer, KeyspaceDescriptor> keyspaces;
  final TreeMap<Long, ShardDescriptor> shards;

  /// The reserved shards, which no other table has.
  final TreeMap<Long, ShardDescriptor> reserved = new TreeMap<>();

  /// The ids of the sequencers' groups, by keyspace. `shards` has them, and `byKeyspace` does not.
  final TreeMap<Integer, Long> sequencers = new TreeMap<>();

  final SiteRows sites = new SiteRows();
  final TreeMap<Long, NodeDescriptor> nodes;
  final TreeMap<String, KeyspaceDescriptor> byName;

  /// By the key of the row.
  final TreeMap<Bytes, Declaration> declarations = new TreeMap<>();

  /// The lists are never changed, because older copies of the map share them.
  final TreeMap<Integer, List<ShardDescriptor>> byKeyspace;

  /// The number of keyspaces that take part in transactions.
  private int transactional;

  /// The number of closed keyspaces.
  private int closed;

  /// The number of ranked keyspaces.
  private int ranked;

  /// The number of keyspaces with a rate limit.
  private int rateLimited;

  /// The number of keyspaces that need an archive of write results.
  private int retaining;

  /// The default keyspace and its shard, which exist without rows.
  ShardMapIndex() {
    keyspaces = new TreeMap<>();
    shards = new TreeMap<>();
    nodes = new TreeMap<>();
    byName = new TreeMap<>();
    byKeyspace = new TreeMap<>();
    put(KeyspaceDescriptor.DEFAULT);
    put(
        List.of(
            ShardDescriptor.whole(
                ShardMap.DEFAULT_SHARD, KeyspaceDescriptor.DEFAULT.id(), List.of())));
  }

  ShardMapIndex(ShardMapIndex other) {
    keyspaces = new TreeMap<>(other.keyspaces);
    shards = new TreeMap<>(other.shards);
    reserved.putAll(other.reserved);
    sequencers.putAll(other.sequencers);
    sites.addAll(other.sites);
    nodes = new TreeMap<>(other.nodes);
    byName = new TreeMap<>(other.byName);
    declarations.putAll(other.declarations);
    byKeyspace = new TreeMap<>(other.byKeyspace);
    transactional = other.transactional;
    closed = other.closed;
    ranked = other.ranked;
    rateLimited = other.rateLimited;
    retaining = other.retaining;
  }

  boolean hasTransactions() {
    return transactional > 0;
  }

  boolean hasClosedKeyspaces() {
    return closed > 0;
  }

  boolean hasRetentions() {
    return retaining > 0;
  }

  boolean hasRateLimits() {
    return rateLimited > 0;
  }

  boolean hasRankedKeyspaces() {
    return ranked > 0;
  }

  void put(KeyspaceDescriptor keyspace) {
    replaced(keyspaces.put(keyspace.id(), keyspace));
    byName.put(keyspace.name(), keyspace);
    count(keyspace, 1);
  }

  void removeKeyspace(int id) {
    replaced(keyspaces.remove(id));
  }

  private void replaced(@Nullable KeyspaceDescriptor old) {
    if (old != null) {
      byName.remove(old.name(), old);
      count(old, -1);
    }
  }

  private void count(KeyspaceDescriptor keyspace, int change) {
    transactional += keyspace.settings().transactions() ? change : 0;
    closed += keyspace.settings().closed() ? change : 0;
    ranked += keyspace.ranked() ? change : 0;
    rateLimited += keyspace.settings().hasRateLimit() ? change : 0;
    retaining += keyspace.needsArchive() ? change : 0;
  }

  /// Adds or replaces shards.
  void put(List<ShardDescriptor> changed) {
    removeShards(
        changed.stream().filter(ShardDescriptor::reserved).map(ShardDescriptor::id).toList());
    var touched = new TreeMap<Integer, SortedMap<Long, ShardDescriptor>>();
    for (var shard : changed) {
      if (shard.reserved()) {
        reserved.put(shard.id(), shard);
        continue;
      }
      reserved.remove(shard.id());
      var old = shards.put(shard.id(), shard);
      if (shard.isSequencer()) {
        sequencers.put(shard.keyspace(), shard.id());
        continue;
      }
      if (old != null && old.keyspace() != shard.keyspace()) {
        touched.computeIfAbsent(old.keyspace(), this::shardsOf).remove(old.id());
      }
      touched.computeIfAbsent(shard.keyspace(), this::shardsOf).put(shard.id(), shard);
    }
    touched.forEach(this::index);
  }

  void removeShards(List<Long> ids) {
    var touched = new TreeMap<Integer, SortedMap<Long, ShardDescriptor>>();
    for (long id : ids) {
      reserved.remove(id);
      var old = shards.remove(id);
      if (old != null) {
        sequencers.remove(old.keyspace(), id);
        touched.computeIfAbsent(old.keyspace(), this::shardsOf).remove(id);
      }
    }
    touched.forEach(this::index);
  }

  private SortedMap<Long, ShardDescriptor> shardsOf(int keyspace) {
    var known = new TreeMap<Long, ShardDescriptor>();
    byKeyspace.getOrDefault(keyspace, List.of()).forEach(shard -> known.put(shard.id(), shard));
    return known;
  }

  private void index(int keyspace, SortedMap<Long, ShardDescriptor> now) {
    if (now.isEmpty()) {
      byKeyspace.remove(keyspace);
    } else {
      byKeyspace.put(keyspace, List.copyOf(now.values()));
    }
  }
}
