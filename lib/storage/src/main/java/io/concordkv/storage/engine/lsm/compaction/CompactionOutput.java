package io.concordkv.storage.engine.lsm.compaction;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.level.TableStore;
import io.concordkv.storage.engine.lsm.level.ValueOutput;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import io.concordkv.storage.engine.lsm.table.TableWriter;
import io.concordkv.storage.engine.run.DeletedRanges;
import io.concordkv.storage.engine.run.ValueReference;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The tables that a compaction writes, one after the other, each of about the configured size.
/// Range tombstones are cut at table boundaries, so that each key belongs to one table of the
/// level.
public final class CompactionOutput {
  private final TableStore store;
  private final LongSupplier ids;
  private final int level;
  private final long tableBytes;
  private final long mark;
  private final DeletedRanges ranges;
  private final ValueOutput values;
  private final List<TableInfo> written = new ArrayList<>();

  /// The writer of the current table, or null between tables.
  private @Nullable TableWriter writer;

  /// The lower bound of the range tombstones in the current table.
  private Bytes low = Bytes.EMPTY;

  /// The number of ranges that begin in or before the current table, and the size of those within
  /// it.
  private int begun;

  /// The size of the range tombstones of the current table.
  private long rangeBytes;

  /// @param ids supplies the ids of new files
  /// @param level the level of the tables
  /// @param ranges the range tombstones to write
  /// @param known the levels with the value files that may be referred to
  public CompactionOutput(
      TableStore store,
      LongSupplier ids,
      int level,
      long tableBytes,
      long mark,
      DeletedRanges ranges,
      Levels known) {
    this.store = store;
    this.ids = ids;
    this.level = level;
    this.tableBytes = tableBytes;
    this.mark = mark;
    this.ranges = ranges;
    this.values = new ValueOutput(store, ids, known.values(), known.copies());
  }

  /// Adds an entry. Keys ascend.
  public void add(Bytes key, @Nullable Bytes value) {
    values.add(tableOf(key), key, value);
  }

  /// Adds an entry whose value stays in its value file. Keys ascend.
  void pass(Bytes key, ValueReference value) {
    values.pass(tableOf(key), key, value);
  }

  private TableWriter tableOf(Bytes key) {
    while (begun < ranges.size() && ranges.get(begun).from().compareTo(key) <= 0) {
      begin(ranges.get(begun));
    }
    return tableFor(key);
  }

  private void begin(KeyRange range) {
    var _ = tableFor(range.from());
    rangeBytes += DeletedRanges.bytes(range);
    begun++;
  }

  /// The table for the key `next`: a new one if the current is full.
  private TableWriter tableFor(Bytes next) {
    var open = writer;
    if (open != null && open.isFull(tableBytes - rangeBytes)) {
      end(open, next);
      open = null;
    }
    if (open == null) {
      open = store.create(level, ids);
      writer = open;
    }
    return open;
  }

  private void end(TableWriter full, @Nullable Bytes next) {
    written.add(values.finish(full, mark, ranges.within(low, next)));
    writer = null;
    rangeBytes = 0;
    low = next == null ? low : next;
  }

  /// Finishes the last table. Returns all of them.
  public List<TableInfo> finish() {
    while (begun < ranges.size()) {
      begin(ranges.get(begun));
    }
    if (writer != null) {
      end(writer, null);
    }
    return written;
  }

  /// The bytes written to value files.
  long valueBytes() {
    return values.bytes();
  }

  /// Deletes the written files.
  void abandon() {
    written.forEach(store::delete);
    if (writer != null) {
      writer.abandon();
    }
    values.abandon();
  }
}
