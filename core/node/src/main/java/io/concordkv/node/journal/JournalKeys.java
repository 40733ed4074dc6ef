package io.concordkv.node.journal;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The keys of records, staged items and their state. Witnesses get none of them.
public final class JournalKeys {
  private static final int RECORD = 0x0b;
  private static final int STAGED = 0x0c;
  private static final int CONTROL = 0x0d;

  public static final KeyRange ALL =
      new KeyRange(table(RECORD).finish(), table(CONTROL).u8(2).finish());
  static final Bytes STATE = table(CONTROL).u8(0).finish();

  /// The prefix of the rows of [ClusterCopies].
  static final Bytes COPIES = table(CONTROL).u8(1).finish();

  private JournalKeys() {}

  private static ByteWriter table(int table) {
    return new ByteWriter(13).u8(table).u32(0);
  }

  static Bytes record(long position) {
    return table(RECORD).u64(position).finish();
  }

  /// @param to exclusive
  public static KeyRange records(long from, long to) {
    return new KeyRange(record(from), record(to));
  }

  static Bytes staged(long number) {
    return table(STAGED).u64(number).finish();
  }

  /// @param to exclusive
  public static KeyRange staged(long from, long to) {
    return new KeyRange(staged(from), staged(to));
  }

  /// The meaning of a row, for tools that print a store; null if it belongs to another table.
  public static @Nullable String describe(Bytes key) {
    if (!ALL.contains(key)) {
      return null;
    } else if (key.at(0) == CONTROL) {
      return key.equals(STATE) ? "state" : "copies";
    }
    return (key.at(0) == RECORD ? "record " : "staged item ") + new ByteReader(key.slice(5)).u64();
  }

  /// The time of a record, or 0 if it is not stored.
  public static long recordMillis(View view, long position) {
    var row = view.get(record(position));
    return row != null && JournalItem.read(new ByteReader(row)) instanceof JournalItem.Change change
        ? change.millis()
        : 0;
  }

  /// Reads a staged item, or returns null if there is none. Blocks, and closes `view`.
  public static @Nullable JournalItem readStaged(View view, long number) {
    try (view) {
      var row = view.get(staged(number));
      return row == null ? null : JournalItem.read(new ByteReader(row));
    }
  }

  /// Counts the pieces of a base at the start of `range`, up to `most`, without reading their rows.
  /// Blocks, and closes `view`.
  public static int countPieces(View view, KeyRange range, int most) {
    int pieces = 0;
    try (view;
        var cursor = view.scanOnce(range, Order.ASCENDING)) {
      while (pieces < most && cursor.next() && JournalItem.isPiece(cursor.valueHead())) {
        pieces++;
      }
    }
    return pieces;
  }

  /// Reads the first items in `range`: one, or at most `mostBytes`. Blocks, and closes `view`.
  public static List<JournalItem> read(View view, KeyRange range, int mostBytes) {
    var items = new ArrayList<JournalItem>();
    long bytes = 0;
    try (view;
        var cursor = view.scanOnce(range, Order.ASCENDING)) {
      while (bytes < mostBytes && cursor.next()) {
        var item = JournalItem.read(new ByteReader(cursor.value()));
        bytes += item.sizeBytes();
        if (bytes <= mostBytes || items.isEmpty()) {
          items.add(item);
        }
      }
    }
    return items;
  }
}
