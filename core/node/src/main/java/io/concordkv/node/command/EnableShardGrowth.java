package io.concordkv.node.command;

import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.protocol.ClusterFeature;

/// Records in the default shard that all members know [ClusterFeature#GROWING_SHARDS]. From then on
/// the feature works while members are down, and releases before format 4 refuse the data.
public record EnableShardGrowth() implements Command.TableChange {
  @Override
  public CommandKind kind() {
    return CommandKind.ENABLE_SHARD_GROWTH;
  }

  @Override
  public void write(ByteWriter out) {}

  @Override
  public void describe(CommandFields out) {
    out.kind("notice").number("featureLevel", ClusterFeature.GROWING_SHARDS.level());
  }
}
