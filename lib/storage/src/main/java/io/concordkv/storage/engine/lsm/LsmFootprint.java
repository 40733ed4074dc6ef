package io.concordkv.storage.engine.lsm;

import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;

/// The memory and the disk space of an engine in bytes, for an owner with a budget. On the loop.
public record LsmFootprint(LsmEngine engine) {
  /// The memtable that takes the writes.
  public long activeBytes() {
    return engine.memtables.activeBytes();
  }

  /// The memtables that wait for their flush.
  public long frozenBytes() {
    return engine.memtables.frozenBytes();
  }

  /// Runs `observer` after each flush and each replacement of the content. It must not call the
  /// engine.
  public void observeFlushes(Runnable observer) {
    engine.whenDurable.observe(observer);
  }

  /// Takes time for each table, as do the following methods.
  public long tableBytes() {
    return Levels.bytes(engine.levels().all());
  }

  /// The memory for the first and the last key of each table. It matters with long keys. The
  /// manifest holds them, too, and is in memory while it is read or replaced.
  public long boundBytes() {
    long sum = 0;
    for (var table : engine.levels().all()) {
      sum += 5L * table.info().smallest().length() + 5L * table.info().largest().length();
    }
    return sum;
  }

  public long valueFileBytes() {
    return ValueFileUsage.fileBytes(engine.levels().values());
  }
}
