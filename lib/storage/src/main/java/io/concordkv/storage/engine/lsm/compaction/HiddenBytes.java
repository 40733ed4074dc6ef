package io.concordkv.storage.engine.lsm.compaction;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.lsm.level.LevelRun;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import io.concordkv.storage.engine.run.BloomFilter;
import io.concordkv.storage.engine.run.DeletedRanges;
import io.concordkv.storage.engine.run.SortedRun;
import java.util.List;

/// Estimates the bytes that the tombstones of one run hide in older tables, with the tombstones
/// themselves. It reads no value file. Pairs in tables count with their uncompressed size. For a
/// worker.
final class HiddenBytes {
  /// About this many tombstones of a run are looked up.
  private static final int SAMPLES = 2048;

  private HiddenBytes() {}

  /// @param older sorted runs of tables
  static long of(SortedRun run, long tombstones, DeletedRanges ranges, List<List<Table>> older) {
    long bytes = tombstones == 0 ? 0 : belowKeys(run, Math.ceilDiv(tombstones, SAMPLES), older);
    for (var range : ranges.list()) {
      for (var tables : older) {
        bytes += tables.stream().mapToLong(table -> within(range, table)).sum();
      }
    }
    return bytes;
  }

  private static long belowKeys(SortedRun run, long oneIn, List<List<Table>> older) {
    var below = older.stream().map(each -> new LevelRun(each, null, false, KeyRange.ALL)).toList();
    below.forEach(each -> each.toCeiling(Bytes.EMPTY));
    long bytes = 0;
    for (run.toCeiling(Bytes.EMPTY); run.valid(); run.next()) {
      // A hash, since large and small pairs may alternate.
      if (run.deletes() && BloomFilter.hash(run.key()) % oneIn == 0) {
        var key = run.key();
        bytes += key.length();
        for (var each : below) {
          if (each.valid() && each.key().compareTo(key) < 0) {
            each.toCeiling(key);
          }
          bytes += each.valid() && each.key().equals(key) ? size(each) : 0;
        }
      }
    }
    return bytes * oneIn;
  }

  private static long within(KeyRange range, Table table) {
    if (!range.overlaps(table.span())) {
      return 0;
    } else if (range.contains(table.span())) {
      return table.info().bytes() + ValueFileUsage.bytes(table.info().values());
    }
    long bytes = 0;
    var run = table.run(false);
    for (run.toCeiling(range.from()); run.valid() && range.contains(run.key()); run.next()) {
      bytes += size(run);
    }
    return bytes;
  }

  private static long size(SortedRun at) {
    var reference = at.reference();
    if (reference != null) {
      return (long) at.key().length() + reference.length();
    }
    var value = at.value();
    return (long) at.key().length() + (value == null ? 0 : value.length());
  }
}
