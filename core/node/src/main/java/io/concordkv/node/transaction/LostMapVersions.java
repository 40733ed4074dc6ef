package io.concordkv.node.transaction;

import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/// Raises the version of the shard map to the fences of the shards that this node leads. On the
/// loop.
///
/// A fence names a committed version, and the leader takes part in no commit until its map has
/// reached it. An unsafe recovery can lose that version. Each change begins with a linearizable
/// read of the map, so a node that only lags changes nothing.
public final class LostMapVersions {
  private final Supplier<ShardMap> local;
  private final BiConsumer<Function<ShardMap, ShardMapUpdate>, Reply<ShardMap>> change;

  /// Whether a change of the shard map is running.
  private boolean raising;

  /// @param local returns the latest known shard map
  /// @param change applies the update that a function computes from the current map
  public LostMapVersions(
      Supplier<ShardMap> local,
      BiConsumer<Function<ShardMap, ShardMapUpdate>, Reply<ShardMap>> change) {
    this.local = local;
    this.change = change;
  }

  /// Call it periodically for each shard with a replica here.
  public void sweep(LocalShard shard) {
    if (!raising && shard.steps().leadership().here()) {
      raise(local.get(), shard.state().fence());
    }
  }

  private void raise(ShardMap known, long fence) {
    raising = known.version() < fence;
    if (raising) {
      // After a failure, the next sweep tries again.
      change.accept(
          map -> step(map, fence), Reply.from(map -> raise(map, fence), _ -> raising = false));
    }
  }

  /// Writes a row again as it is, which counts as a change.
  private static ShardMapUpdate step(ShardMap map, long fence) {
    return map.version() < fence
        ? map.put(Objects.requireNonNull(map.keyspace(KeyspaceDescriptor.DEFAULT.id())))
        : new ShardMapUpdate(map.version(), List.of());
  }
}
