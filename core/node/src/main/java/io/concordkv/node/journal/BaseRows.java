package io.concordkv.node.journal;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.store.KeyspaceImport.RowRelations;
import io.concordkv.node.auth.StoredAuth;
import io.concordkv.node.command.TransactionCodec;
import io.concordkv.node.intent.TransactionKeys;
import io.concordkv.node.intent.WriteResults;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/// The rows of a base: keys with their history, leases, users and transactions.
///
/// A shard may restart amid a base. So each row comes after the rows that its reader relies on: the
/// revision and the leases precede the keys.
public final class BaseRows {
  private static final KeyRange VERSIONS = ofKeyspace(1);
  private static final KeyRange HISTORY = ofKeyspace(2);

  private static final List<KeyRange> RANGES =
      Stream.of(
              StoredAuth.ROWS,
              List.of(ofKeyspace(6), ofKeyspace(3)),
              TransactionKeys.COPIED,
              List.of(VERSIONS, HISTORY))
          .flatMap(List::stream)
          .toList();

  private static final long MAX_MEMORY_BYTES = 1L << 50;

  /// Enough for the flags and the three numbers before the value of a version.
  private static final int VERSION_HEAD_BYTES = 32;

  /// Room for the two lengths of the last row of a piece, which its limit does not count.
  private static final int LENGTHS_BYTES = 20;

  /// @param next the first key of the next piece, or empty if this is the last piece
  public record Page(JournalItem.BasePiece piece, Bytes next) {}

  private BaseRows() {}

  /// A table of docs/formats/keyspace.md.
  private static KeyRange ofKeyspace(int table) {
    return KeyRange.prefix(new ByteWriter().u8(table).u32(MvccOptions.DEFAULT.keyspace()).finish());
  }

  /// Reads one row, or at most `mostBytes`. Blocks.
  ///
  /// @param memoryBytes the memory of the whole shard
  /// @param from empty for the first piece
  public static Page read(
      View view, long position, long memoryBytes, long number, Bytes from, int mostBytes) {
    // Most shards have one small piece. A further one is usually full.
    var out = new ByteWriter(number == 0 ? 4096 : mostBytes + LENGTHS_BYTES).varint(memoryBytes);
    int emptySize = out.size();
    var decided = new ArrayList<Bytes>();
    var next = Bytes.EMPTY;
    var left =
        RANGES.stream().dropWhile(range -> !from.isEmpty() && !range.contains(from)).iterator();
    while (next.isEmpty() && left.hasNext()) {
      var range = left.next();
      var rest = range.contains(from) ? new KeyRange(from, range.to()) : range;
      try (var cursor = view.scanOnce(rest, Order.ASCENDING)) {
        while (cursor.next()) {
          var key = cursor.key();
          var value = cursor.value();
          if (out.size() > emptySize && out.size() + key.length() + value.length() > mostBytes) {
            next = key.detached();
            break;
          }
          out.bytes(key).bytes(value);
          var transaction = TransactionKeys.recorded(key);
          if (transaction != null) {
            decided.add(TransactionCodec.encodeId(transaction));
          }
        }
      }
    }
    return new Page(new JournalItem.BasePiece(position, number, decided, out.finish()), next);
  }

  /// The memory that the shard needs with the complete base; positive.
  public static long memoryBytes(JournalItem.BasePiece piece) {
    return Math.clamp(new ByteReader(piece.rows()).varint(), 1, MAX_MEMORY_BYTES);
  }

  /// The memory for the rows that a member also reads at a restart amid the base: all but the keys.
  public static long residentBytes(JournalItem.BasePiece piece) {
    var sizes = new LongSummaryStatistics();
    forEach(
        piece,
        (key, value) -> {
          if (!isOfKeys(key)) {
            sizes.accept(
                RowRelations.leaseBytes(key)
                    + StoredAuth.memoryBytes(key, value)
                    + TransactionKeys.memoryBytes(key, value));
          }
        });
    return sizes.getSum();
  }

  /// @param withUsers whether the users and roles are replaced. If not, the shard keeps its own
  public static void write(
      JournalItem.BasePiece piece, long index, boolean withUsers, WriteBatch batch) {
    if (piece.number() == 0) {
      RANGES.stream()
          .filter(range -> withUsers || !StoredAuth.ROWS.contains(range))
          .forEach(batch::deleteRange);
    }
    forEach(
        piece,
        (key, value) -> {
          if (isOfKeys(key)) {
            batch.put(key, value);
          } else if (WriteResults.ROWS.contains(key)) {
            batch.put(key, WriteResults.imported(key, value, index, false));
          } else if (withUsers || StoredAuth.describe(key) == null) {
            batch.put(TransactionKeys.imported(key, value, index), value);
          }
        });
  }

  /// The piece with only the first bytes of the value of each version.
  static JournalItem.BasePiece withShortValues(JournalItem.BasePiece piece) {
    var out = new ByteWriter().varint(memoryBytes(piece));
    forEach(
        piece,
        (key, value) -> {
          boolean cut = value.length() > VERSION_HEAD_BYTES && VERSIONS.contains(key);
          out.bytes(key).bytes(cut ? value.slice(0, VERSION_HEAD_BYTES) : value);
        });
    return new JournalItem.BasePiece(
        piece.position(), piece.number(), piece.decided(), out.finish());
  }

  /// Deletes the keys and their history.
  public static void discardKeys(WriteBatch batch) {
    batch.deleteRange(VERSIONS);
    batch.deleteRange(HISTORY);
  }

  /// Fails with a [CorruptionError] if a row is unreadable or belongs to no base.
  static void check(JournalItem.BasePiece piece) {
    forEach(piece, BaseRows::check);
  }

  private static void check(Bytes key, Bytes value) {
    if (isOfKeys(key)) {
      RowRelations.checkRow(key, value);
    } else if (RANGES.stream().noneMatch(range -> range.contains(key))) {
      throw new CorruptionError("a base has a row of another table");
    } else if (TransactionKeys.ALL.contains(key)) {
      TransactionKeys.check(key, value);
    } else if (StoredAuth.describe(key) != null) {
      StoredAuth.check(key, value);
    } else {
      RowRelations.checkRow(key, value);
    }
  }

  /// Nearly all rows are versions or history, so they are recognized first.
  private static boolean isOfKeys(Bytes key) {
    return key.startsWith(VERSIONS.from()) || key.startsWith(HISTORY.from());
  }

  static void forEach(JournalItem.BasePiece piece, BiConsumer<Bytes, Bytes> row) {
    var in = new ByteReader(piece.rows());
    var _ = in.varint();
    while (in.remaining() > 0) {
      row.accept(in.bytes(), in.bytes());
    }
  }
}
