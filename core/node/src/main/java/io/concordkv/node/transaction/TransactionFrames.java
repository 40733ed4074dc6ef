package io.concordkv.node.transaction;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Span;
import io.concordkv.node.command.TransactionCodec;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.transaction.ShardPolls.Findings;
import io.concordkv.node.transaction.ShardPolls.Inquiry;
import io.concordkv.transport.Frame;
import io.concordkv.txn.AttemptResult;
import io.concordkv.txn.AttemptResult.ShardRevision;
import io.concordkv.txn.CommitAttempt;
import io.concordkv.txn.ReadBarrier;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionMessage;
import io.concordkv.txn.TransactionPart;
import java.util.List;

/// The frames of transactions between nodes. The format is docs/formats/node-frames.md.
final class TransactionFrames {

  /// The outcome of a transaction whose revision follows.
  private static final int COMMITTED_AT = 2;

  private TransactionFrames() {}

  /// @param sender the node that sent the message first
  /// @param forwarded whether another node has passed it on
  record Envelope(long sender, boolean forwarded, Content content) {}

  sealed interface Content
      permits ForShard,
          Attempt,
          AttemptLimit,
          Revisions,
          Result,
          Barrier,
          OfLocks,
          Inquiry,
          Findings {}

  /// A message for the leader of a shard.
  ///
  /// @param position the position of the sender's journal, or 0 if it has none
  record ForShard(TransactionMessage message, long position) implements Content {}

  /// An attempt for the coordinator.
  record Attempt(long number, CommitAttempt attempt) implements Content {}

  /// The time limit of the next attempt with this number. Without it, the usual one applies.
  record AttemptLimit(long number, long millis) implements Content {}

  /// The revisions that the next result with this number has.
  record Revisions(long number, List<ShardRevision> revisions) implements Content {}

  /// The result for the gateway.
  record Result(long number, AttemptResult result) implements Content {}

  /// A waiting read, for the leader of its shard.
  record Barrier(ReadBarrier barrier) implements Content {}

  record OfLocks(LockMessage message) implements Content {}

  static Frame encode(long shard, Envelope envelope) {
    var out = new ByteWriter().u64(envelope.sender()).flag(envelope.forwarded());
    var kind =
        switch (envelope.content()) {
          case ForShard(var message, var position) -> {
            var written = write(out, message);
            if (position > 0) {
              out.varint(position);
            }
            yield written;
          }
          case Attempt(var number, var attempt) -> {
            write(out.u64(number), attempt);
            yield FrameKind.ATTEMPT;
          }
          case AttemptLimit(var number, var millis) -> {
            out.u64(number).varint(millis);
            yield FrameKind.ATTEMPT_LIMIT;
          }
          case Revisions(var number, var revisions) -> {
            out.u64(number)
                .list(revisions, (to, each) -> to.u64(each.shard()).varint(each.revision()));
            yield FrameKind.REVISIONS;
          }
          case Result(var number, var result) -> {
            write(out.u64(number), result);
            yield FrameKind.ATTEMPT_RESULT;
          }
          case Barrier(var barrier) -> {
            write(out, barrier);
            yield FrameKind.READ_BARRIER;
          }
          case Inquiry(var number, var mapVersion, var coordinators, var committed) -> {
            out.u64(number)
                .varint(mapVersion)
                .list(coordinators, ByteWriter::u64)
                .list(committed, TransactionCodec::writeId);
            yield FrameKind.INQUIRY;
          }
          case Findings(var number, var pending, var committed, var owed) -> {
            out.u64(number)
                .list(pending, TransactionCodec::writeId)
                .list(committed, TransactionCodec::writeId)
                .varint(owed);
            yield FrameKind.FINDINGS;
          }
          case OfLocks(var message) -> LockFrames.write(out, message);
        };
    return kind.frame(shard, out.finish());
  }

  static Envelope decode(Frame frame) {
    var in = new ByteReader(frame.payload());
    long sender = in.u64();
    boolean forwarded = in.flag();
    var kind = FrameKind.of(frame);
    var content =
        switch (kind) {
          case null -> throw damaged("kind", frame.kind());
          case ATTEMPT -> new Attempt(in.u64(), readAttempt(in));
          case ATTEMPT_LIMIT -> new AttemptLimit(in.u64(), in.varint());
          case REVISIONS ->
              new Revisions(
                  in.u64(), in.list(each -> new ShardRevision(each.u64(), each.varint())));
          case ATTEMPT_RESULT -> new Result(in.u64(), readAttemptResult(in));
          case READ_BARRIER -> new Barrier(readBarrier(in));
          case INQUIRY ->
              new Inquiry(
                  in.u64(),
                  in.varint(),
                  in.list(ByteReader::u64),
                  in.list(TransactionCodec::readId));
          case FINDINGS ->
              new Findings(
                  in.u64(),
                  in.list(TransactionCodec::readId),
                  in.list(TransactionCodec::readId),
                  in.varint());
          case LOCK, LOCK_ANSWER, KEEP_LOCKS, RELEASE_LOCKS, SEARCH_CYCLE, ABORT_LOCK ->
              new OfLocks(LockFrames.read(kind, in, sender));
          default -> new ForShard(readMessage(kind, in), in.remaining() > 0 ? in.varint() : 0);
        };
    in.end();
    return new Envelope(sender, forwarded, content);
  }

  private static FrameKind write(ByteWriter out, TransactionMessage message) {
    TransactionCodec.writeId(out, message.transaction());
    return switch (message) {
      case TransactionMessage.Prepare(_, var rank, var waitMillis, var part) -> {
        TransactionCodec.writeRank(out, rank);
        write(out.varint(waitMillis), part);
        yield FrameKind.PREPARE;
      }
      case TransactionMessage.Vote(_, var shard, var result) -> {
        write(out.u64(shard), result);
        yield FrameKind.VOTE;
      }
      case TransactionMessage.Resolve(_, var committed, var revision) -> {
        writeOutcome(out, committed, revision);
        yield FrameKind.RESOLVE;
      }
      case TransactionMessage.Resolved(_, var shard) -> {
        out.u64(shard);
        yield FrameKind.RESOLVED;
      }
      case TransactionMessage.StatusQuery(_, var shard) -> {
        out.u64(shard);
        yield FrameKind.STATUS_QUERY;
      }
      case TransactionMessage.StatusReply(_, var committed, var revision) -> {
        writeOutcome(out, committed, revision);
        yield FrameKind.STATUS_REPLY;
      }
    };
  }

  private static void writeOutcome(ByteWriter out, boolean committed, long revision) {
    if (revision == 0) {
      out.flag(committed);
    } else {
      out.u8(COMMITTED_AT).varint(revision);
    }
  }

  private static long readRevision(int outcome, ByteReader in) {
    if (outcome > COMMITTED_AT) {
      throw damaged("outcome", outcome);
    }
    return outcome == COMMITTED_AT ? in.varint() : 0;
  }

  private static TransactionMessage readMessage(FrameKind kind, ByteReader in) {
    var id = TransactionCodec.readId(in);
    return switch (kind) {
      case PREPARE ->
          new TransactionMessage.Prepare(
              id, TransactionCodec.readRank(in), in.varint(), readPart(in));
      case VOTE -> new TransactionMessage.Vote(id, in.u64(), readStepResult(in));
      case RESOLVE -> {
        int outcome = in.u8();
        yield new TransactionMessage.Resolve(id, outcome > 0, readRevision(outcome, in));
      }
      case RESOLVED -> new TransactionMessage.Resolved(id, in.u64());
      case STATUS_QUERY -> new TransactionMessage.StatusQuery(id, in.u64());
      case STATUS_REPLY -> {
        int outcome = in.u8();
        yield new TransactionMessage.StatusReply(id, outcome > 0, readRevision(outcome, in));
      }
      default -> throw damaged("kind", kind.number());
    };
  }

  static void write(ByteWriter out, TransactionPart part) {
    out.u64(part.shard()).text(part.user()).varint(part.userRevision());
    TransactionCodec.writePart(out, part.content());
  }

  static TransactionPart readPart(ByteReader in) {
    long shard = in.u64();
    var user = in.text();
    long userRevision = in.varint();
    return new TransactionPart(shard, TransactionCodec.readPart(in), user, userRevision);
  }

  private static void write(ByteWriter out, CommitAttempt attempt) {
    TransactionCodec.writeRank(out, attempt.rank());
    out.bytes(attempt.idempotencyKey())
        .flag(attempt.resent())
        .flag(attempt.waits())
        .list(attempt.parts(), TransactionFrames::write);
    if (attempt.resent() && attempt.ageMillis() != CommitAttempt.UNKNOWN_AGE_MILLIS) {
      out.varint(attempt.ageMillis());
    }
  }

  private static CommitAttempt readAttempt(ByteReader in) {
    return new CommitAttempt(
        TransactionCodec.readRank(in),
        in.bytes(),
        in.flag(),
        in.flag(),
        in.list(TransactionFrames::readPart),
        in.remaining() > 0 ? in.varint() : CommitAttempt.UNKNOWN_AGE_MILLIS);
  }

  private static void write(ByteWriter out, ReadBarrier barrier) {
    TransactionCodec.writeRank(out, barrier.rank());
    out.u64(barrier.index())
        .list(barrier.spans(), (to, span) -> to.bytes(span.key()).bytes(span.end()));
  }

  private static ReadBarrier readBarrier(ByteReader in) {
    return new ReadBarrier(
        TransactionCodec.readRank(in),
        in.u64(),
        in.list(each -> new Span(each.bytes(), each.bytes())));
  }

  private static void write(ByteWriter out, StepResult result) {
    switch (result) {
      case StepResult.Done(var revision) -> out.u8(0).varint(revision);
      case StepResult.Locked(var holder) -> TransactionCodec.writeId(out.u8(1), holder);
      case StepResult.Failed(var condition) -> out.u8(2).u32(condition);
      case StepResult.Refused(var code) -> out.u8(3).text(code.name());
      case StepResult.Moved _ -> out.u8(4);
      case StepResult.CommittedEarlier _ -> out.u8(5);
      case StepResult.Unknown _ -> out.u8(6);
    }
  }

  private static StepResult readStepResult(ByteReader in) {
    int kind = in.u8();
    return switch (kind) {
      case 0 -> new StepResult.Done(in.varint());
      case 1 -> new StepResult.Locked(TransactionCodec.readId(in));
      case 2 -> new StepResult.Failed(in.u32());
      case 3 -> new StepResult.Refused(code(in.text()));
      case 4 -> new StepResult.Moved();
      case 5 -> new StepResult.CommittedEarlier();
      case 6 -> new StepResult.Unknown();
      default -> throw damaged("result", kind);
    };
  }

  private static void write(ByteWriter out, AttemptResult result) {
    switch (result) {
      case AttemptResult.Committed _ -> out.u8(0);
      case AttemptResult.Failed(var shard, var condition) -> out.u8(1).u64(shard).u32(condition);
      case AttemptResult.Refused(var code) -> out.u8(2).text(code.name());
      case AttemptResult.Again _ -> out.u8(3);
      case AttemptResult.Unknown _ -> out.u8(4);
      case AttemptResult.Added(var sum) -> out.u8(5).u64(sum);
      case AttemptResult.Interrupted _ -> out.u8(6);
      case AttemptResult.Repeated(var earlier) -> out.u8(7).bytes(earlier);
    }
  }

  private static AttemptResult readAttemptResult(ByteReader in) {
    int kind = in.u8();
    return switch (kind) {
      case 0 -> new AttemptResult.Committed(List.of());
      case 1 -> new AttemptResult.Failed(in.u64(), in.u32());
      case 2 -> new AttemptResult.Refused(code(in.text()));
      case 3 -> new AttemptResult.Again();
      case 4 -> new AttemptResult.Unknown();
      case 5 -> new AttemptResult.Added(in.u64());
      case 6 -> new AttemptResult.Interrupted();
      case 7 -> new AttemptResult.Repeated(in.bytes().detached());
      default -> throw damaged("result", kind);
    };
  }

  /// A newer release may know more errors.
  static ErrorCode code(String name) {
    for (var code : ErrorCode.values()) {
      if (code.name().equals(name)) {
        return code;
      }
    }
    return ErrorCode.TOO_MANY_REQUESTS;
  }

  private static CorruptionError damaged(String field, int value) {
    return new CorruptionError(
        "damaged frame of a transaction: the %s %d is unknown".formatted(field, value));
  }
}
