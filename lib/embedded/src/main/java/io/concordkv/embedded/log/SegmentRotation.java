package io.concordkv.embedded.log;

import io.concordkv.base.env.Env;
import io.concordkv.storage.wal.Wal;
import java.time.Duration;

/// Closes a segment of the log when its first record reaches a given age.
///
/// The age counts from the first record that was seen in the segment. A store without writes has no
/// timer. Owned by the store's loop.
public final class SegmentRotation {
  private static final Duration RETRY = Duration.ofSeconds(1);

  private final Env env;
  private final Wal wal;
  private final Duration age;
  private final Runnable onRotated;

  /// The start of the segment whose age is measured, or -1 before the first record.
  private long segment = -1;

  /// The time of that segment's first record.
  private long since;

  /// Whether the timer is set.
  private boolean scheduled;

  private boolean stopped;

  /// @param onRotated runs after a segment was closed
  public SegmentRotation(Env env, Wal wal, Duration age, Runnable onRotated) {
    this.env = env;
    this.wal = wal;
    this.age = age;
    this.onRotated = onRotated;
  }

  /// A record was appended.
  public void appended() {
    updateStart();
    if (!scheduled) {
      schedule(age);
    }
  }

  /// The log is about to close.
  public void stop() {
    stopped = true;
  }

  private void updateStart() {
    if (wal.newest() != segment) {
      segment = wal.newest();
      since = env.clock().nanos();
    }
  }

  private void schedule(Duration delay) {
    scheduled = true;
    var _ = env.loop().after(delay, this::expired);
  }

  private void expired() {
    scheduled = false;
    updateStart();
    if (stopped || wal.end() == segment) {
      return;
    }
    var left = age.minusNanos(env.clock().nanos() - since);
    if (left.isPositive()) {
      schedule(left);
    } else if (wal.outOfSpace() || !wal.canRotate()) {
      schedule(RETRY.compareTo(age) < 0 ? RETRY : age);
    } else {
      wal.rotate(onRotated);
    }
  }
}
