package io.concordkv.node.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.EnableShardGrowth;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import org.jspecify.annotations.Nullable;

/// Whether [EnableShardGrowth] was applied. Only shard 1 has the row.
final class ShardGrowthTable implements ReplicatedTable<EnableShardGrowth> {
  private static final Bytes KEY = ShardKeys.named("features").finish();

  /// Whether the row is stored.
  private boolean enabled;

  @Override
  public Class<EnableShardGrowth> commands() {
    return EnableShardGrowth.class;
  }

  @Override
  public void load(Engine engine) {
    enabled = engine.get(KEY) != null;
  }

  @Override
  public @Nullable ErrorCode apply(
      EnableShardGrowth command, Principal by, long index, WriteBatch batch) {
    enabled = true;
    batch.put(KEY, new ByteWriter().flag(true).finish());
    return null;
  }

  @Override
  public ClusterFeature feature() {
    return enabled ? ClusterFeature.GROWING_SHARDS : ClusterFeature.BASE;
  }

  /// Roles may keep permissions in sharded keyspaces, which are stored by format 4 or later.
  @Override
  public void reset(WriteBatch batch) {}
}
