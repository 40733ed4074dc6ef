package io.concordkv.embedded.log;

import io.concordkv.base.env.Clock;

/// The time of commits: the time of day, but never decreasing. If the clock of the machine goes
/// back, commits get the latest time so far until it has caught up.
public final class CommitClock {
  private final Clock clock;
  private long newest;

  public CommitClock(Clock clock) {
    this.clock = clock;
  }

  /// Takes the time of a commit that was replayed.
  public void observe(long time) {
    newest = Math.max(newest, time);
  }

  /// The time of the next commit, in milliseconds since 1970.
  public long next() {
    observe(clock.wall().toEpochMilli());
    return newest;
  }
}
