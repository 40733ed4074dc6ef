package io.concordkv.cli.source;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/// The revisions of the source and of the copy, and the lag between them. Any thread may call it.
public final class CopyProgress {
  /// If the source is not seen for this time, the lag includes it.
  private static final long UNSEEN_NANOS = Duration.ofSeconds(3).toNanos();

  private static final int MAX_SAMPLES = 10_000;

  private record Sample(long revision, long nanos) {}

  /// The times at which the source was seen with revisions that the copy lacks.
  private final ArrayDeque<Sample> missing = new ArrayDeque<>();

  private long position;
  private long source;
  private long seenNanos = System.nanoTime();
  private long lastLagNanos;

  /// The revision of the copy, or 0 if it has no complete data.
  public synchronized long position() {
    return position;
  }

  /// The revision at which the source was last seen.
  public synchronized long source() {
    return source;
  }

  /// @param nanos a time before the source has told its revision
  public synchronized void observe(long revision, long nanos) {
    seenNanos = nanos;
    missing.removeIf(sample -> sample.revision > revision);
    if (revision <= position) {
      lastLagNanos = 0;
    } else if (revision != source && missing.size() < MAX_SAMPLES) {
      missing.add(new Sample(revision, nanos));
    }
    source = revision;
  }

  public synchronized void reach(long revision) {
    position = revision;
    while (!missing.isEmpty() && missing.getFirst().revision <= revision) {
      lastLagNanos = System.nanoTime() - missing.removeFirst().nanos;
    }
    notifyAll();
  }

  /// Waits at most for `timeout`. Returns whether the copy has `revision`.
  public synchronized boolean await(long revision, Duration timeout) throws InterruptedException {
    long endNanos = System.nanoTime() + timeout.toNanos();
    while (position < revision && endNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, endNanos - System.nanoTime());
    }
    return position >= revision;
  }

  public synchronized long lagMillis() {
    long now = System.nanoTime();
    long lag = Math.max(lastLagNanos, missing.isEmpty() ? 0 : now - missing.getFirst().nanos);
    return TimeUnit.NANOSECONDS.toMillis(
        now - seenNanos > UNSEEN_NANOS ? Math.max(lag, now - seenNanos) : lag);
  }
}
