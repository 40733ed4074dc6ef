package io.concordkv.node.intent;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.command.CommitKey;
import io.concordkv.node.command.TransactionCodec;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The rows of transactions in the engine of a shard. The format is docs/formats/shard.md.
public final class TransactionKeys {
  private static final int INTENT = 8;
  private static final int RECORD = 9;
  private static final int OUTCOME = 10;

  /// The length of a table number and a keyspace.
  private static final int PREFIX_BYTES = 1 + 4;

  /// The length of the value of an outcome without a fingerprint.
  private static final int OUTCOME_BYTES = CommitOutcomes.KEY_BYTES + 1;

  static final KeyRange INTENTS = table(INTENT, INTENT + 1);
  public static final KeyRange RECORDS = KeyRange.prefix(key(RECORD).finish());

  /// The records and the [WriteResults].
  private static final KeyRange RECORDS_AND_RESULTS = table(RECORD, RECORD + 1);

  public static final KeyRange OUTCOMES = table(OUTCOME, OUTCOME + 1);

  /// All rows of transactions.
  public static final KeyRange ALL = table(INTENT, OUTCOME + 1);

  /// The rows that a copy of the shard gets: all but the fences, which name a local shard map.
  public static final List<KeyRange> COPIED =
      List.of(INTENTS, new KeyRange(record(KeptRecords.FIRST_COPY), ALL.to()));

  /// The rows that belong to unfinished or resent commits: all but the [WriteResults].
  public static final List<KeyRange> OF_COMMITS = List.of(INTENTS, RECORDS, OUTCOMES);

  private TransactionKeys() {}

  static ByteWriter resultPrefix() {
    return new ByteWriter(32).u8(RECORD).u32(1);
  }

  /// The records and the [WriteResults], before and after the `archived` ones.
  public static List<KeyRange> recordsAndResultsWithout(KeyRange archived) {
    return List.of(
        new KeyRange(RECORDS_AND_RESULTS.from(), archived.from()),
        new KeyRange(Objects.requireNonNull(archived.to()), RECORDS_AND_RESULTS.to()));
  }

  /// The transaction of a record; null for other rows.
  public static @Nullable TransactionId recorded(Bytes key) {
    return RECORDS.contains(key) ? transaction(key) : null;
  }

  /// The key of a row of another shard that the log entry `index` stores here. Outcomes expire by
  /// their local index.
  public static Bytes imported(Bytes key, Bytes value, long index) {
    return OUTCOMES.contains(key)
        ? withSum(
            outcome(isOfResend(key), index).plus(value.slice(0, CommitOutcomes.KEY_BYTES)),
            sum(key))
        : key;
  }

  /// The key of an outcome ends with the result of a single add. It is stored there by format 11 or
  /// later, so that the value keeps its length.
  static Bytes withSum(Bytes outcome, @Nullable Long sum) {
    return sum == null ? outcome : outcome.plus(new ByteWriter(Long.BYTES).u64(sum).finish());
  }

  /// The result of a single add in the key of an outcome, or null if it has none.
  static @Nullable Long sum(Bytes outcome) {
    int afterIndex = outcome.length() - PREFIX_BYTES - Long.BYTES;
    return afterIndex % CommitOutcomes.KEY_BYTES == Long.BYTES
        ? new ByteReader(outcome.slice(outcome.length() - Long.BYTES)).u64()
        : null;
  }

  /// Fails with a [CorruptionError] if a row of these tables cannot be read.
  public static void check(Bytes key, Bytes value) {
    if (key.length() < PREFIX_BYTES
        || (OUTCOMES.contains(key)
            && value.length() != OUTCOME_BYTES
            && value.length() != OUTCOME_BYTES + Integer.BYTES)) {
      throw new CorruptionError("a row of a transaction has a wrong length");
    } else if (INTENTS.contains(key)) {
      var _ = decodeIntent(key, value);
    } else if (recorded(key) != null) {
      var _ = decodeRecord(value);
    } else if (RECORDS_AND_RESULTS.contains(key)) {
      var _ = WriteResults.memoryBytes(key, value);
    }
  }

  /// The memory for an intent, an outcome or an open record; 0 for other rows.
  public static long memoryBytes(Bytes key, Bytes value) {
    if (INTENTS.contains(key)) {
      return TransactionTables.ENTRY_BYTES + 2L * value.length();
    } else if (OUTCOMES.contains(key)) {
      return CommitOutcomes.ENTRY_BYTES;
    } else if (WriteResults.ROWS.contains(key)) {
      return WriteResults.memoryBytes(key, value);
    }
    return RECORDS.contains(key) && !KeptRecords.isKept(decodeRecord(value).participants())
        ? TransactionTables.ENTRY_BYTES
        : 0;
  }

  private static KeyRange table(int from, int to) {
    return new KeyRange(new ByteWriter(1).u8(from).finish(), new ByteWriter(1).u8(to).finish());
  }

  private static ByteWriter key(int table) {
    return new ByteWriter(32).u8(table).u32(0);
  }

  static Bytes intent(TransactionId transaction) {
    var out = key(INTENT);
    TransactionCodec.writeId(out, transaction);
    return out.finish();
  }

  /// The value of an intent.
  static Bytes encode(TransactionRank rank, Operation.GuardedCommit part, long revision) {
    var out = new ByteWriter();
    TransactionCodec.writeRank(out, rank);
    TransactionCodec.writePart(out, part);
    return withRevision(out, revision);
  }

  /// Only the rows of an ordered shard end with a revision.
  private static Bytes withRevision(ByteWriter out, long revision) {
    return (revision == 0 ? out : out.varint(revision)).finish();
  }

  private static long readLastRevision(ByteReader in) {
    long revision = in.remaining() == 0 ? 0 : in.varint();
    in.end();
    return revision;
  }

  static Intent decodeIntent(Bytes key, Bytes value) {
    var in = new ByteReader(value);
    var rank = TransactionCodec.readRank(in);
    var part = TransactionCodec.readPart(in);
    return new Intent(transaction(key), rank, part, readLastRevision(in), value.length());
  }

  /// The stored intents. Blocks.
  public static List<Intent> intents(Engine engine) {
    var intents = new ArrayList<Intent>();
    try (var cursor = engine.scan(INTENTS, Order.ASCENDING)) {
      while (cursor.next()) {
        intents.add(decodeIntent(cursor.key().detached(), cursor.value().detached()));
      }
    }
    return intents;
  }

  static Bytes record(TransactionId transaction) {
    var out = key(RECORD);
    TransactionCodec.writeId(out, transaction);
    return out.finish();
  }

  static Bytes encode(DecisionRecord record) {
    var out = new ByteWriter().list(record.participants(), ByteWriter::u64);
    return withRevision(out, record.revision());
  }

  static DecisionRecord decodeRecord(Bytes value) {
    var in = new ByteReader(value);
    return new DecisionRecord(in.list(ByteReader::u64), readLastRevision(in));
  }

  /// The transaction of an intent or a record.
  static TransactionId transaction(Bytes key) {
    var in = new ByteReader(key.slice(PREFIX_BYTES));
    var transaction = TransactionCodec.readId(in);
    in.end();
    return transaction;
  }

  /// @param index the log index of the decision
  static Bytes outcome(boolean resend, long index) {
    return new ByteWriter(32).u8(OUTCOME).u32(resend ? 1 : 0).u64(index).finish();
  }

  /// Whether an outcome is in the table of resent commits.
  static boolean isOfResend(Bytes outcome) {
    return outcome.at(PREFIX_BYTES - 1) != 0;
  }

  static long outcomeIndex(Bytes key) {
    return new ByteReader(key.slice(PREFIX_BYTES)).u64();
  }

  /// The outcomes of the decisions up to `index`.
  static KeyRange outcomesUpTo(boolean resends, long index) {
    return new KeyRange(outcome(resends, 0), outcome(resends, index + 1));
  }

  static Bytes encode(CommitKey key, boolean committed) {
    var out = new ByteWriter(OUTCOME_BYTES + Integer.BYTES).raw(key.request()).flag(committed);
    return (key.fingerprint() == 0 ? out : out.u32(key.fingerprint())).finish();
  }

  /// The fingerprint in the value of an outcome, or 0 if it has none.
  static int fingerprint(Bytes outcome) {
    return outcome.length() == OUTCOME_BYTES
        ? 0
        : new ByteReader(outcome.slice(OUTCOME_BYTES)).u32();
  }

  /// The content of a row, for tools that print a store; null if it belongs to another table.
  public static @Nullable String describe(Bytes key) {
    if (INTENTS.contains(key)) {
      return "intent of " + transaction(key);
    } else if (RECORDS.contains(key)) {
      return "record of " + transaction(key);
    } else if (WriteResults.ROWS.contains(key)) {
      return "result of a keyed write, or a gap in these";
    }
    return OUTCOMES.contains(key) ? "outcome of entry " + outcomeIndex(key) : null;
  }
}
