package io.concordkv.storage.engine.lsm.level;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.lsm.table.FileCopies;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import io.concordkv.storage.engine.lsm.table.TableWriter;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import io.concordkv.storage.engine.lsm.table.ValueFileWriter;
import io.concordkv.storage.engine.run.DeletedRanges;
import io.concordkv.storage.engine.run.ValueReference;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Decides for each value of a flush, a compaction or a replacement whether it goes to the table or
/// to a value file. While a table is written it has its value files to itself, and they are durable
/// before it.
///
/// Used by one thread at a time.
public final class ValueOutput {
  private final TableStore store;
  private final LongSupplier ids;
  private final FileCopies copies;

  /// The sizes of the value files that may be referred to, by id.
  private final TreeMap<Long, Long> fileBytes = new TreeMap<>();

  private final List<Long> written = new ArrayList<>();

  /// The writer of the current value file, or null between files.
  private @Nullable ValueFileWriter writer;

  /// The size of the completed value files.
  private long writtenBytes;

  /// @param ids supplies the ids of new files
  /// @param known existing value files that may be referred to
  /// @param copies the copy numbers of these files
  public ValueOutput(
      TableStore store, LongSupplier ids, List<ValueFileUsage> known, FileCopies copies) {
    this.store = store;
    this.ids = ids;
    this.copies = copies;
    known.forEach(use -> fileBytes.put(use.file(), use.fileBytes()));
  }

  /// Adds an entry. A `value` of null is a tombstone.
  public void add(TableWriter table, Bytes key, @Nullable Bytes value) {
    if (value == null || !store.values().separates(value.length())) {
      table.add(key, value);
      return;
    }
    var open = writer;
    if (open != null && open.bytes() >= store.values().fileBytes()) {
      end(open);
      open = null;
    }
    if (open == null) {
      open = store.createValues(ids);
      writer = open;
    }
    var reference = open.add(value);
    table.refer(key, reference.describing(value));
  }

  /// Adds an entry whose value stays in its value file.
  public void pass(TableWriter table, Bytes key, ValueReference value) {
    table.refer(key, value);
  }

  /// Finishes the open value file, then `table`.
  public TableInfo finish(TableWriter table, long mark, DeletedRanges ranges) {
    if (writer != null) {
      end(writer);
    }
    var info = table.finish(mark, ranges, fileBytes);
    return info.with(copies.of(info.files()));
  }

  /// The bytes written to value files so far.
  public long bytes() {
    return writtenBytes + (writer == null ? 0 : writer.bytes());
  }

  /// Deletes the written value files. The tables that refer to them must be closed.
  public void abandon() {
    written.forEach(store::deleteValues);
    if (writer != null) {
      writer.abandon();
    }
  }

  private void end(ValueFileWriter full) {
    long size = full.finish();
    writer = null;
    written.add(full.id());
    fileBytes.put(full.id(), size);
    writtenBytes += size;
  }
}
