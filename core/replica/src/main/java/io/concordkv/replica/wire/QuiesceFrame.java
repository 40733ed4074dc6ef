package io.concordkv.replica.wire;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;

/// The frames that keep idle groups quiesced.
public sealed interface QuiesceFrame {
  int QUIESCE = 40;
  int BEAT = 41;

  /// From the leader of a group: every member has applied the log up to `index`, and ticks can stop
  /// until the next event.
  record Quiesce(long term, long index) implements QuiesceFrame {}

  /// The heartbeat of a node for all its quiesced groups. `life` differs after each start.
  record Beat(long life) implements QuiesceFrame {}

  /// `group` 0 for a heartbeat.
  default Frame encode(long group) {
    return switch (this) {
      case Quiesce(long term, long index) ->
          new Frame(
              Lane.CONTROL, group, QUIESCE, new ByteWriter(20).varint(term).varint(index).finish());
      case Beat(long life) ->
          new Frame(Lane.CONTROL, 0, BEAT, new ByteWriter(8).u64(life).finish());
    };
  }

  static QuiesceFrame decode(Frame frame) {
    var in = new ByteReader(frame.payload());
    QuiesceFrame decoded =
        switch (frame.kind()) {
          case QUIESCE -> new Quiesce(in.varint(), in.varint());
          case BEAT -> new Beat(in.u64());
          default ->
              throw new CorruptionError("no frame of quiescence has the kind " + frame.kind());
        };
    in.end();
    return decoded;
  }
}
