package io.concordkv.node.placement;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.transport.Frame;

/// Asks the leader of a shard to let another node lead. The format is docs/formats/node-frames.md.
public record LeaderRequest(long shard, long to) {

  public Frame frame() {
    return FrameKind.LEAD.frame(shard, new ByteWriter().u64(to).finish());
  }

  public static LeaderRequest read(Frame frame) {
    return new LeaderRequest(frame.group(), new ByteReader(frame.payload()).u64());
  }
}
