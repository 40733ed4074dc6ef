package io.concordkv.node.transaction;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.command.TransactionCodec;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.txn.InteractiveLock;
import io.concordkv.txn.LockAnswer;
import io.concordkv.txn.LockProbe;

/// The part of [TransactionFrames] about interactive locks.
final class LockFrames {

  private LockFrames() {}

  /// @return the kind of the frame
  static FrameKind write(ByteWriter out, LockMessage message) {
    return switch (message) {
      case LockMessage.Request(var lock) -> {
        TransactionCodec.writeRank(out.u64(lock.number()), lock.rank());
        TransactionFrames.write(
            out.flag(lock.holdsOthers()).varint(lock.waitMillis()), lock.part());
        yield FrameKind.LOCK;
      }
      case LockMessage.Answer(var number, var answer) -> {
        out.u64(number);
        switch (answer) {
          case LockAnswer.Granted _ -> out.u8(0);
          case LockAnswer.Refused(var code, var detail) -> out.u8(1).text(code.name()).text(detail);
          case LockAnswer.Moved _ -> out.u8(2);
        }
        yield FrameKind.LOCK_ANSWER;
      }
      case LockMessage.Keep(var rank) -> {
        TransactionCodec.writeRank(out, rank);
        yield FrameKind.KEEP_LOCKS;
      }
      case LockMessage.Release(var rank) -> {
        TransactionCodec.writeRank(out, rank);
        yield FrameKind.RELEASE_LOCKS;
      }
      case LockMessage.Search(var probe, var located) -> {
        write(out.flag(located), probe);
        yield FrameKind.SEARCH_CYCLE;
      }
      case LockMessage.Abort(var rank, var reason) -> {
        TransactionCodec.writeRank(out, rank);
        out.text(reason);
        yield FrameKind.ABORT_LOCK;
      }
    };
  }

  /// @param sender the node that sent the message first
  static LockMessage read(FrameKind kind, ByteReader in, long sender) {
    return switch (kind) {
      case LOCK -> {
        long number = in.u64();
        var rank = TransactionCodec.readRank(in);
        yield new LockMessage.Request(
            new InteractiveLock(
                sender, number, rank, in.flag(), in.varint(), TransactionFrames.readPart(in)));
      }
      case LOCK_ANSWER -> new LockMessage.Answer(in.u64(), readAnswer(in));
      case KEEP_LOCKS -> new LockMessage.Keep(TransactionCodec.readRank(in));
      case RELEASE_LOCKS -> new LockMessage.Release(TransactionCodec.readRank(in));
      case SEARCH_CYCLE -> {
        boolean located = in.flag();
        yield new LockMessage.Search(readProbe(in), located);
      }
      case ABORT_LOCK -> new LockMessage.Abort(TransactionCodec.readRank(in), in.text());
      default -> throw new CorruptionError("damaged frame about locks: the kind " + kind);
    };
  }

  private static LockAnswer readAnswer(ByteReader in) {
    int kind = in.u8();
    return switch (kind) {
      case 0 -> new LockAnswer.Granted();
      case 1 -> new LockAnswer.Refused(TransactionFrames.code(in.text()), in.text());
      case 2 -> new LockAnswer.Moved();
      default -> throw new CorruptionError("damaged frame about locks: the answer " + kind);
    };
  }

  private static void write(ByteWriter out, LockProbe probe) {
    out.list(
        probe.waits(),
        (to, wait) -> {
          TransactionCodec.writeRank(to, wait.rank());
          to.u64(wait.shard()).bytes(wait.key());
        });
    TransactionCodec.writeRank(out, probe.target());
    out.u64(probe.gateway()).varint(probe.steps());
  }

  private static LockProbe readProbe(ByteReader in) {
    return new LockProbe(
        in.list(
            each -> new LockProbe.Wait(TransactionCodec.readRank(each), each.u64(), each.bytes())),
        TransactionCodec.readRank(in),
        in.u64(),
        Math.toIntExact(in.varint()));
  }
}
