package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.mvcc.PurgeStep;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.index.LiveView;
import io.concordkv.mvcc.store.KeyspaceFormat.HistoryKey;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The rows that one purge step deletes.
///
/// A purge to the compact revision `target` scans the history up to it, oldest first. Afterwards
/// these rows remain:
/// - the newest version of each key at or below `target`, unless it is a tombstone below `target`,
/// - the history from `target` on. A watch may start at `target`, so even a tombstone at `target`
///   stays.
///
/// A history row may supersede a version without a history row of its own, which an earlier purge
/// kept as the newest one. That is the next older version of the same key.
///
/// No later write changes rows up to the compact revision. So the result is the same whether the
/// rows are searched for before or after the writes that precede the step in the log.
public final class PurgeRows {
  /// A step that may still be shortened ends with this size of its keys. Its search and its
  /// deletions take several times as much memory.
  private static final int STEP_KEY_BYTES = 1 << 20;

  final long target;
  final List<Bytes> deletions = new ArrayList<>();

  /// The last history row that was scanned; null if there was none.
  @Nullable HistoryKey last;

  /// Whether the scan reached its end.
  boolean complete;

  /// The step. A search replaces it by one that has the number of found rows.
  private PurgeStep step;

  /// The number of history rows that were examined.
  private int historyRows;

  /// The number of versions that the step deletes.
  private int versions;

  private PurgeRows(PurgeStep step) {
    this.step = step;
    target = step.target();
  }

  /// The step that deletes exactly these rows.
  public PurgeStep step() {
    return step;
  }

  /// The number of versions of keys that the step deletes.
  public int versions() {
    return versions;
  }

  /// Whether it is the last step of its compaction.
  public boolean isComplete() {
    return complete;
  }

  /// A scanned history row.
  private record Row(Bytes key, HistoryKey at, Bytes historyKey) {
    /// The order of the versions in the data table.
    static final Comparator<Row> ORDER =
        Comparator.comparing(Row::key)
            .thenComparing(row -> row.at.main(), Comparator.reverseOrder())
            .thenComparing(row -> row.at.sub(), Comparator.reverseOrder());
  }

  /// @param kept no version behind this revision lost its history row to an earlier purge
  /// @param shortens whether the result may be that of a step with fewer rows
  static PurgeRows find(
      View view,
      LiveView live,
      KeyspaceFormat format,
      PurgeStep step,
      long kept,
      boolean shortens) {
    var found = new PurgeRows(step);
    long keyBytes = 0;
    // There are no rows at revision 0.
    var from = format.historyKey(step.main(), step.sub()).successor();
    var range = new KeyRange(from, format.historyKey(step.target() + 1, 0));
    var rows = new ArrayList<Row>();
    try (var cursor = view.scan(range, Order.ASCENDING)) {
      while (rows.size() < found.step.rows() && cursor.next()) {
        var at = format.readHistoryKey(cursor.key());
        found.last = at;
        rows.add(new Row(cursor.value(), at, cursor.key()));
        keyBytes += rows.getLast().key.length();
        if (shortens && keyBytes >= STEP_KEY_BYTES) {
          found.step = new PurgeStep(step.target(), step.main(), step.sub(), rows.size());
        }
      }
    }
    found.complete = rows.size() < found.step.rows();
    rows.sort(Row.ORDER);
    for (int i = 0; i < rows.size(); ) {
      int end = i + 1;
      while (end < rows.size() && rows.get(end).key.equals(rows.get(i).key)) {
        end++;
      }
      var row = rows.get(i);
      if (end == i + 1 && row.at.main() < found.target && isOnlyVersion(row, live.find(row.key))) {
        found.deletions.add(row.historyKey);
        found.historyRows++;
      } else {
        found.look(view, format, rows.subList(i, end), kept);
      }
      i = end;
    }
    // A version may be deleted both for its own row and for the next one.
    found.versions = new HashSet<>(found.deletions).size() - found.historyRows;
    return found;
  }

  /// The history rows of an earlier life of the key came first, and have taken their versions
  /// along.
  private static boolean isOnlyVersion(Row row, @Nullable LiveEntry entry) {
    return entry != null
        && entry.version() == 1
        && entry.main() == row.at.main()
        && entry.sub() == row.at.sub();
  }

  /// Compares the rows of one key, newest first, with its stored versions.
  private void look(View view, KeyspaceFormat format, List<Row> rows, long kept) {
    var key = rows.getFirst().key;
    var range = new KeyRange(format.dataSeek(key, target), format.dataPast(key));
    try (var versions = view.scan(range, Order.ASCENDING)) {
      Check.that(versions.next(), "the version of a history row is stored");
      var newest = versions.key();
      boolean tombstone = format.readVersion(versions.valueHead()).tombstone();
      boolean more = true;
      for (int i = 0; i < rows.size(); i++) {
        var row = rows.get(i);
        var mine = format.dataKey(key, row.at.main(), row.at.sub());
        more = more && reach(versions, mine);
        if (more && versions.key().equals(mine)) {
          // Earlier steps deleted the versions between the last row and the kept version. A hot key
          // has millions of them.
          boolean last = i == rows.size() - 1 && row.at.main() > kept;
          more = last ? versions.seek(format.dataSeek(key, kept)) : versions.next();
        }
        if (more && format.readDataKey(versions.key()).main() < target) {
          deletions.add(versions.key().detached());
        }
        if (row.at.main() < target) {
          deletions.add(row.historyKey);
          historyRows++;
          if (!mine.equals(newest) || tombstone) {
            deletions.add(mine);
          }
        }
      }
    }
  }

  /// Moves the cursor to the first version from `wanted` on, unless it is there or behind it.
  private static boolean reach(Cursor cursor, Bytes wanted) {
    return cursor.key().compareTo(wanted) >= 0 || cursor.seek(wanted);
  }
}
