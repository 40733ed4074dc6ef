package io.concordkv.node.transaction;

import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import java.util.TreeMap;

/// The routers of the sharded keyspaces of the latest shard map. Each one is created when it is
/// needed first.
final class ShardRouters {
  private final TreeMap<Integer, ShardRouter> routers = new TreeMap<>();

  /// The shard map that the routers belong to.
  private ShardMap map = ShardMap.EMPTY;

  /// @param latest the map that has the keyspace
  ShardRouter of(ShardMap latest, KeyspaceDescriptor keyspace) {
    if (!latest.equals(map)) {
      map = latest;
      routers.clear();
    }
    return routers.computeIfAbsent(
        keyspace.id(), id -> new ShardRouter(keyspace, latest.shardsOf(id)));
  }
}
