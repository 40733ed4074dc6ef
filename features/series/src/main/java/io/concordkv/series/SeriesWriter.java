package io.concordkv.series;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SortedPoints;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/// The writes to one shard, in the layout of its keyspace. Any thread may call it; the methods
/// block.
interface SeriesWriter {
  /// Limit of the points of one append.
  int MAX_POINTS = 100_000;

  /// Limit of the commits that an append tries for the same points.
  int MAX_ATTEMPTS = 64;

  /// @param ended whether the caller has left
  void append(Map<SeriesName, SortedPoints> all, BooleanSupplier ended);

  /// Packs appends if they have reached half of their limit.
  void relieve();

  /// Packs all appends.
  void packAll();

  /// Deletes values, and then series, whose points all lie before `oldestMillis`. It needs no room.
  ///
  /// @param unpacked whether to delete appends, too, because there is no room to pack them
  void expire(long oldestMillis, boolean unpacked);

  /// Joins small values into ones that cover at most `periodMillis`. Also drops expired points from
  /// values that cover a longer time.
  default void merge(long oldestMillis, long periodMillis) {}

  /// Runs `work` under a lock, or fails with `TOO_MANY_REQUESTS` after a wait of 5 seconds.
  static void exclusively(ReentrantLock lock, Runnable work) {
    try {
      if (!lock.tryLock(5, TimeUnit.SECONDS)) {
        throw new ConcordException(ErrorCode.TOO_MANY_REQUESTS);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new ConcordException(ErrorCode.STOPPED);
    }
    try {
      work.run();
    } finally {
      lock.unlock();
    }
  }
}
