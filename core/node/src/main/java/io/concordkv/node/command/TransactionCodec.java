package io.concordkv.node.command;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Operation;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.util.List;

/// The codec of transactions in the log, in stored rows and in frames between nodes. The format is
/// docs/formats/command.md.
public final class TransactionCodec {
  private static final List<Priority> PRIORITIES = List.of(Priority.values());

  private static final int RESENT = 1;
  private static final int ABORT = 2;

  private TransactionCodec() {}

  public static void writeId(ByteWriter out, TransactionId id) {
    out.u64(id.shard()).varint(id.term()).varint(id.number());
  }

  public static Bytes encodeId(TransactionId id) {
    var out = new ByteWriter(16);
    writeId(out, id);
    return out.finish();
  }

  public static TransactionId readId(ByteReader in) {
    return new TransactionId(in.u64(), in.varint(), in.varint());
  }

  public static void writeRank(ByteWriter out, TransactionRank rank) {
    out.u8(PRIORITIES.indexOf(rank.priority()))
        .u64(rank.startMillis())
        .u64(rank.node())
        .u64(rank.number());
  }

  public static TransactionRank readRank(ByteReader in) {
    int priority = in.u8();
    if (priority >= PRIORITIES.size()) {
      throw new CorruptionError("a transaction has the unknown priority " + priority);
    }
    return new TransactionRank(PRIORITIES.get(priority), in.u64(), in.u64(), in.u64());
  }

  public static void writePart(ByteWriter out, Operation.GuardedCommit part) {
    MutationCodec.write(out, part);
  }

  public static Operation.GuardedCommit readPart(ByteReader in) {
    if (!(MutationCodec.read(in) instanceof Operation.GuardedCommit part)
        || !part.failure().isEmpty()
        || !part.success().stream().allMatch(TransactionCodec::isWrite)) {
      throw new CorruptionError("a part of a transaction has only conditions, puts and deletions");
    }
    return part;
  }

  private static boolean isWrite(Operation operation) {
    return switch (operation) {
      case Operation.Put _, Operation.DeleteRange _ -> true;
      case Operation.Range _, Operation.GuardedCommit _ -> false;
    };
  }

  static void writeStep(ByteWriter out, Command.TransactionStep step) {
    switch (step) {
      case Command.Prepare(var transaction, var rank, var part) -> {
        writeId(out, transaction);
        writeRank(out, rank);
        writePart(out, part);
      }
      case Command.Decide decide -> {
        writeId(out, decide.transaction());
        out.u8((decide.resent() ? RESENT : 0) | (decide.abort() ? ABORT : 0))
            .list(decide.participants(), ByteWriter::u64)
            .bytes(decide.idempotencyKey());
        writePart(out, decide.part());
      }
      case Command.Resolve(var transaction, var committed) -> {
        writeId(out, transaction);
        out.flag(committed);
      }
      case Command.Forget(var transactions, var keysUpTo) ->
          out.list(transactions, TransactionCodec::writeId).varint(keysUpTo);
    }
  }

  static Command.Prepare readPrepare(ByteReader in) {
    return new Command.Prepare(readId(in), readRank(in), readPart(in));
  }

  static Command.Decide readDecide(ByteReader in, boolean keptApart) {
    var transaction = readId(in);
    int flags = in.u8();
    if (flags > (RESENT | ABORT)) {
      throw new CorruptionError("a decision has the unknown flags " + flags);
    }
    var participants = in.list(ByteReader::u64);
    var idempotencyKey = in.bytes();
    if (!CommitKey.isLength(idempotencyKey.length())) {
      throw new CorruptionError("an idempotency key has " + idempotencyKey.length() + " bytes");
    }
    return new Command.Decide(
        transaction,
        participants,
        idempotencyKey,
        (flags & RESENT) != 0,
        (flags & ABORT) != 0,
        readPart(in),
        keptApart);
  }

  static Command.Resolve readResolve(ByteReader in) {
    return new Command.Resolve(readId(in), in.flag());
  }

  static Command.Forget readForget(ByteReader in) {
    return new Command.Forget(in.list(TransactionCodec::readId), in.varint());
  }
}
