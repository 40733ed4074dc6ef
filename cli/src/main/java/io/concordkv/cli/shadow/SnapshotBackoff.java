package io.concordkv.cli.shadow;

import io.concordkv.base.retry.Backoff;
import java.time.Duration;

/// Exponential backoff between snapshots, which are expensive for a production etcd. It is not
/// thread-safe.
final class SnapshotBackoff {
  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(5), Duration.ofMinutes(5));

  private int attempts;
  private long endNanos;

  /// Records the end of an attempt, and doubles the pause before the next one.
  void attempted(long nanos) {
    endNanos = nanos;
    attempts++;
  }

  /// Ends the backoff, because the copy is current.
  void reset() {
    attempts = 0;
  }

  /// Whether there was an attempt since the last [#reset].
  boolean isActive() {
    return attempts > 0;
  }

  Duration remaining(long nanos) {
    long pause = isActive() ? BACKOFF.pause(attempts - 1).toNanos() : 0;
    return Duration.ofNanos(isActive() ? Math.max(0, pause - (nanos - endNanos)) : 0);
  }
}
