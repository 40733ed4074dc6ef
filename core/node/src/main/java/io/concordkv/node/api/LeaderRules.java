package io.concordkv.node.api;

import io.concordkv.base.Check;
import io.concordkv.raft.RaftConfig;
import io.concordkv.txn.DeadlockRule;
import java.time.Duration;

/// The priority of a member in elections, the lease of a leader for reads, and its rule for
/// deadlocks.
///
/// @param leaseDriftPercent the most by which the clocks of two members drift apart, in percent of
///   the elapsed time. Above 0, a leader with a lease serves linearizable reads without a quorum
///   round. At 0, each read needs such a round
/// @param priority from 0 to [RaftConfig#HIGHEST_PRIORITY]: see [RaftConfig#priority()]
/// @param deadlocks what happens to transactions that wait for each other's locks
/// @param maxRoundTrip of the slowest link between members; it extends the times of transactions
public record LeaderRules(
    int leaseDriftPercent, int priority, DeadlockRule deadlocks, Duration maxRoundTrip) {
  public static final int MAX_DRIFT_PERCENT = 50;

  public static final LeaderRules DEFAULT =
      new LeaderRules(0, RaftConfig.HIGHEST_PRIORITY, DeadlockRule.PREVENT, Duration.ZERO);

  public LeaderRules {
    Check.that(
        leaseDriftPercent >= 0 && leaseDriftPercent <= MAX_DRIFT_PERCENT,
        "clocks drift by a small part of the time");
  }

  RaftConfig on(RaftConfig config, Duration tick) {
    var preferred = config.withPriority(priority);
    return leaseDriftPercent == 0 ? preferred : preferred.withLease(tick, leaseDriftPercent);
  }
}
