package io.concordkv.node.cut;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.transport.Frame;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The messages of [ConsistentCuts]. The format is docs/formats/node-frames.md.
sealed interface CutMessage {
  /// The names are part of the format.
  enum Step {
    PROBE,
    DRAIN,
    HOLD,
    CONFIRM,
    CANCEL
  }

  /// From a gateway to the coordinator.
  record Request(long number, int keyspace) implements CutMessage {}

  /// From the coordinator to a gateway.
  ///
  /// @param positions empty if the attempt failed
  /// @param obstacle a shard at which the attempt failed, or 0
  record Result(long number, int keyspace, List<CutPosition> positions, long obstacle)
      implements CutMessage {}

  /// From the coordinator to the leader of `shards`.
  ///
  /// @param limitMillis the time after which the leader resumes by itself
  record Order(long attempt, Step step, long limitMillis, List<Long> shards)
      implements CutMessage {}

  /// From a leader to the coordinator.
  ///
  /// @param revision the shard's revision after the step, or 0 if the step failed
  record Report(long attempt, Step step, long shard, long revision) implements CutMessage {}

  default Frame encode() {
    var out = new ByteWriter();
    switch (this) {
      case Request(var number, var keyspace) -> out.u8(0).u64(number).u32(keyspace);
      case Result(var number, var keyspace, var positions, var obstacle) ->
          out.u8(1)
              .u64(number)
              .u32(keyspace)
              .list(
                  positions,
                  (to, each) -> to.bytes(each.from()).bytes(each.to()).varint(each.revision()))
              .u64(obstacle);
      case Order(var attempt, var step, var limitMillis, var shards) ->
          out.u8(2)
              .u64(attempt)
              .text(step.name())
              .varint(limitMillis)
              .list(shards, ByteWriter::u64);
      case Report(var attempt, var step, var shard, var revision) ->
          out.u8(3).u64(attempt).text(step.name()).u64(shard).varint(revision);
    }
    return FrameKind.CUT.frame(ShardMap.DEFAULT_SHARD, out.finish());
  }

  /// Returns null for a message of a newer release.
  static @Nullable CutMessage decode(Frame frame) {
    var in = new ByteReader(frame.payload());
    return switch (in.u8()) {
      case 0 -> new Request(in.u64(), in.u32());
      case 1 ->
          new Result(
              in.u64(),
              in.u32(),
              in.list(each ->
                  new CutPosition(each.bytes().detached(), each.bytes().detached(), each.varint())),
              in.u64());
      case 2 -> new Order(in.u64(), Step.valueOf(in.text()), in.varint(), in.list(ByteReader::u64));
      case 3 -> new Report(in.u64(), Step.valueOf(in.text()), in.u64(), in.varint());
      default -> null;
    };
  }
}
