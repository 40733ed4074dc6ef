package io.concordkv.cli.shadow;

import java.time.Duration;

/// Exponential backoff between snapshots, which are expensive for a production etcd. It is not
/// thread-safe.
final class SnapshotBackoff {
  private static final Duration FIRST = Duration.ofSeconds(5);
  private static final Duration MAX = Duration.ofMinutes(5);

  private Duration pause = Duration.ZERO;
  private long endNanos;

  /// Records the end of an attempt, and doubles the pause before the next one.
  void attempted(long nanos) {
    endNanos = nanos;
    pause = Duration.ofNanos(Math.clamp(2 * pause.toNanos(), FIRST.toNanos(), MAX.toNanos()));
  }

  /// Ends the backoff, because the copy is current.
  void reset() {
    pause = Duration.ZERO;
  }

  /// Whether there was an attempt since the last [#reset].
  boolean isActive() {
    return pause.isPositive();
  }

  Duration remaining(long nanos) {
    return Duration.ofNanos(isActive() ? Math.max(0, pause.toNanos() - (nanos - endNanos)) : 0);
  }
}
