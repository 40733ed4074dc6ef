package io.concordkv.node.command;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.protocol.ClusterFeature;

/// Ends an upgrade: the cluster may use all features up to `newest`, and older releases refuse its
/// data. Only in shard 1. It is part of a configuration entry, so that witnesses get it, too.
public record FinalizeUpgrade(ClusterFeature newest) implements Command.TableChange {
  @Override
  public CommandKind kind() {
    return CommandKind.FINALIZE_UPGRADE;
  }

  @Override
  public void write(ByteWriter out) {
    out.u32(newest.level());
  }

  static FinalizeUpgrade read(ByteReader in) {
    int level = in.u32();
    var newest = ClusterFeature.upTo(level);
    if (newest.level() != level) {
      throw EnvelopeCodec.unknown("a log entry has the feature level " + level);
    }
    return new FinalizeUpgrade(newest);
  }

  @Override
  public void describe(CommandFields out) {
    out.kind("notice").number("finalizedLevel", newest.level());
  }
}
