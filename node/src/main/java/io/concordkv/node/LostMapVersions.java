package io.concordkv.node;

import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import java.util.List;

/// Raises the version of the shard map to the fences of the shards that this node leads. On the
/// loop.
///
/// A fence names a committed version, and the leader takes part in no commit until its map has
/// reached it. An unsafe recovery can lose that version. Each change begins with a linearizable
/// read of the map, so a node that only lags changes nothing.
final class LostMapVersions {
  private final HostedShard defaultShard;
  private final KeyspaceChanges keyspaces;
  private boolean raising;

  LostMapVersions(HostedShard defaultShard, KeyspaceChanges keyspaces) {
    this.defaultShard = defaultShard;
    this.keyspaces = keyspaces;
  }

  /// Call it periodically for each shard with a replica here.
  void sweep(HostedShard shard) {
    if (!raising && shard.steps().leadership().here()) {
      raise(defaultShard.stateMachine().shardMap(), shard.stateMachine().transactions().fence());
    }
  }

  private void raise(ShardMap known, long fence) {
    raising = known.version() < fence;
    if (raising) {
      // After a failure, the next sweep tries again.
      keyspaces.change(
          map -> step(map, fence), Reply.from(map -> raise(map, fence), _ -> raising = false));
    }
  }

  /// Writes a row again as it is, which counts as a change.
  private static ShardMapUpdate step(ShardMap map, long fence) {
    return map.version() < fence
        ? map.put(KeyspaceChanges.find(map, KeyspaceDescriptor.DEFAULT.name()))
        : new ShardMapUpdate(map.version(), List.of());
  }
}
