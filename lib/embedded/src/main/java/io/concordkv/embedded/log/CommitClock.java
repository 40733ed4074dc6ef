package io.concordkv.embedded.log;

import io.concordkv.base.env.Clock;
import io.concordkv.storage.engine.WriteBatch;

/// Dates commits by the wall clock, and detects its steps with the monotonic clock.
public final class CommitClock {
  /// Smaller errors of a clock are ignored.
  public static final long SKEW_MILLIS = 5000;

  private final Clock clock;

  /// The wall time at the last commit with a new time.
  private long lastMillis;

  /// The monotonic time at that commit.
  private long lastNanos;

  public CommitClock(Clock clock) {
    this.clock = clock;
    lastMillis = clock.wall().toEpochMilli();
    lastNanos = clock.nanos();
  }

  /// Adds a commit to `record`, with the current time and any step since the previous commit.
  public void stamp(WriteBatch batch, CommitRecord record) {
    long now = clock.wall().toEpochMilli();
    long step = 0;
    if (now != lastMillis) {
      long nanos = clock.nanos();
      step = now - lastMillis - (nanos - lastNanos) / 1_000_000;
      lastMillis = now;
      lastNanos = nanos;
    }
    if (Math.abs(step) > SKEW_MILLIS) {
      record.addAfterStep(batch, now, step);
    } else {
      record.add(batch, now);
    }
  }
}
