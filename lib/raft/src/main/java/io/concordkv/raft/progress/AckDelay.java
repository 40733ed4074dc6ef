package io.concordkv.raft.progress;

/// The time that a follower takes to acknowledge entries, in ticks. Only ticks in which it responds
/// to heartbeats count, so the delay describes its disk, not an outage.
public final class AckDelay {
  /// A follower counts as slow for this many election timeouts after a long delay.
  private static final int SLOW_TIMEOUTS = 60;

  /// The index whose acknowledgement is timed, or 0 if there is none.
  private long awaited;

  /// The ticks for which the follower has responded to heartbeats, but not acknowledged `awaited`.
  private int waitedTicks;

  /// The previous delay, minus the time since its end.
  private int previousTicks;

  /// The ticks for which the last response to a heartbeat still counts.
  private int answerTicks;

  /// The ticks for which the follower still counts as slow.
  private int slowTicks;

  /// The last delay that has made it count as slow.
  private int lastSlowTicks;

  /// The follower has responded to a heartbeat.
  public void answered(int heartbeatTicks) {
    answerTicks = heartbeatTicks;
  }

  public void tick(Progress follower, long lastIndex, int electionTicks) {
    previousTicks = Math.max(0, previousTicks - 1);
    slowTicks = Math.max(0, slowTicks - 1);
    long expected =
        switch (follower.state()) {
          case REPLICATE -> follower.next() - 1;
          case PROBE -> Math.min(follower.match() + 1, lastIndex);
          case SNAPSHOT -> 0;
        };
    if (follower.match() >= awaited || expected <= follower.match()) {
      previousTicks = awaited == 0 ? previousTicks : waitedTicks;
      waitedTicks = 0;
      awaited = expected > follower.match() ? expected : 0;
    } else if (answerTicks > 0 && ++waitedTicks >= electionTicks) {
      slowTicks = SLOW_TIMEOUTS * electionTicks;
      lastSlowTicks = waitedTicks;
    }
    answerTicks = Math.max(0, answerTicks - 1);
  }

  /// An estimate of the next delay.
  public int ticks() {
    return waitedTicks + previousTicks;
  }

  /// The last long delay of a follower that [is slow][#isSlow], and otherwise 0.
  public int slowDelayTicks() {
    return isSlow() ? lastSlowTicks : 0;
  }

  /// Whether a recent acknowledgement has taken an election timeout or more.
  public boolean isSlow() {
    return slowTicks > 0;
  }
}
