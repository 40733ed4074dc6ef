package io.concordkv.node.keyed;

import java.time.Duration;

/// A replica's estimate of the clock of a shard's archive. It advances with the monotonic clock of
/// the node, so no wrong date ends a result early.
///
/// It is never behind the stored clock, and at most [#MAX_LEAD] ahead. That is also the most by
/// which a new leader can make the clock jump.
final class ArchiveClock {
  /// The leader stores the clock at least this often. A restart of all replicas loses the rest.
  static final Duration PERIOD = Duration.ofMinutes(5);

  static final Duration MAX_LEAD = PERIOD.multipliedBy(2);

  /// The estimate. It is never behind the stored time, and at most [#MAX_LEAD] ahead.
  private long millis;

  /// The monotonic time that `millis` belongs to.
  private long readNanos;

  ArchiveClock(long nowNanos) {
    readNanos = nowNanos;
  }

  /// Call it regularly on every replica.
  void advance(long storedSeconds, long nowNanos) {
    long elapsedMillis = (nowNanos - readNanos) / 1_000_000;
    readNanos += elapsedMillis * 1_000_000;
    long stored = 1000 * storedSeconds;
    millis = Math.clamp(millis + elapsedMillis, stored, stored + MAX_LEAD.toMillis());
  }

  long seconds() {
    return millis / 1000;
  }
}
