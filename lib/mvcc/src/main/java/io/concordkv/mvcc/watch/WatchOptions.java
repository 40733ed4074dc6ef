package io.concordkv.mvcc.watch;

import io.concordkv.base.Check;
import java.time.Duration;

/// @param progressInterval the interval of progress notifications to an idle watch that requested
///   them
/// @param maxResponseBytes larger responses are split for watches that accept fragments
/// @param catchUpRevisions the maximum number of revisions that a lagging watch gets in one step,
///   and of events of a long deletion that a watch gets without such a step
/// @param catchUpWatches the maximum number of lagging watches of ranges that share one step
/// @param recentBytes limit of the events published during a step; above it the watches need
///   another step
public record WatchOptions(
    Duration progressInterval,
    int maxResponseBytes,
    int catchUpRevisions,
    int catchUpWatches,
    long recentBytes) {
  private static final int CATCH_UP_WATCHES = 64;
  private static final long RECENT_BYTES = 8 << 20;

  public static final WatchOptions DEFAULT =
      new WatchOptions(Duration.ofMinutes(10), 2 << 20, 1000, CATCH_UP_WATCHES, RECENT_BYTES);

  public WatchOptions {
    Check.that(
        catchUpWatches > 0 && recentBytes >= 0,
        "catchUpWatches is positive and recentBytes is not negative");
  }

  public WatchOptions withProgressInterval(Duration progressInterval) {
    return new WatchOptions(
        progressInterval, maxResponseBytes, catchUpRevisions, catchUpWatches, recentBytes);
  }

  public WatchOptions withMaxResponseBytes(int maxResponseBytes) {
    return new WatchOptions(
        progressInterval, maxResponseBytes, catchUpRevisions, catchUpWatches, recentBytes);
  }
}
