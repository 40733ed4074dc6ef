package io.concordkv.node.order;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.transport.Frame;
import java.util.SortedMap;
import java.util.TreeMap;

/// The frames to and from a sequencer. The format is docs/formats/node-frames.md.
final class SequencerFrames {
  private SequencerFrames() {}

  /// @param known the revision of the caller's table
  /// @param counts the number of wanted revisions, by shard
  record Call(long number, long known, SortedMap<Long, Long> counts) {}

  sealed interface Response {
    long number();
  }

  /// @param first the first of the wanted revisions
  record Granted(long number, long first, RevisionTable.Update table) implements Response {}

  /// The receiver has allocated nothing.
  ///
  /// @param leader the member that leads the group, or 0 if it is unknown
  record Refused(long number, long leader) implements Response {}

  static Frame encode(long group, Call call) {
    var out = new ByteWriter().u64(call.number).varint(call.known);
    return FrameKind.SEQUENCER_CALL.frame(group, write(out, call.counts).finish());
  }

  static Call readCall(Frame frame) {
    var in = new ByteReader(frame.payload());
    var call = new Call(in.u64(), in.varint(), readByShard(in));
    in.end();
    return call;
  }

  static Frame encode(long group, Response response) {
    var out = new ByteWriter().u64(response.number());
    switch (response) {
      case Granted(_, var first, var table) ->
          write(
              out.flag(true).varint(first).varint(table.base()).varint(table.revision()),
              table.rows());
      case Refused(_, var leader) -> out.flag(false).u64(leader);
    }
    return FrameKind.SEQUENCER_RESPONSE.frame(group, out.finish());
  }

  static Response readResponse(Frame frame) {
    var in = new ByteReader(frame.payload());
    long number = in.u64();
    Response response =
        in.flag()
            ? new Granted(
                number,
                in.varint(),
                new RevisionTable.Update(in.varint(), in.varint(), readByShard(in)))
            : new Refused(number, in.u64());
    in.end();
    return response;
  }

  private static ByteWriter write(ByteWriter out, SortedMap<Long, Long> byShard) {
    out.varint(byShard.size());
    byShard.forEach((shard, number) -> out.varint(shard).varint(number));
    return out;
  }

  private static SortedMap<Long, Long> readByShard(ByteReader in) {
    var byShard = new TreeMap<Long, Long>();
    for (long left = in.varint(); left > 0; left--) {
      byShard.put(in.varint(), in.varint());
    }
    return byShard;
  }
}
