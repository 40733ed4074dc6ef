package io.concordkv.raft;

import io.concordkv.base.Check;
import java.time.Duration;

/// The settings of a member. Times are counted in ticks; the driver defines their length.
///
/// @param electionTicks election timeout: a member campaigns after one to two timeouts without a
///   leader, drawn at random; a leader without contact to a quorum steps down after one
/// @param maxAppendBytes limit of the entries in one message
/// @param maxInflightMessages limit of unanswered appends to one follower
/// @param maxInflightBytes limit of unanswered bytes to one follower
/// @param maxUncommittedBytes limit of proposals that wait to be committed
/// @param maxCommittedBytes limit of the entries that one Ready hands out to be applied
/// @param maxWaitingBytes limit of the entries that are committed and not applied; above it a
///   follower drops appends as if they were lost, and a leader refuses proposals
/// @param probeEntries distance from the end of the log at which a leader starts to probe an
///   unknown follower; a follower that lags by no more than this accepts the first append
/// @param suspect this member may have lost acknowledged entries, because its disk was damaged; it
///   neither votes nor acknowledges until the leader has sent everything that may be missing
/// @param priority from 0 to [#HIGHEST_PRIORITY]; a leader hands over to a member with a higher
///   priority that keeps up, and a member with a lower one waits up to one election timeout longer
///   before it campaigns
/// @param promotionMargin a learner that lags by fewer entries than this is promoted automatically.
///   With 0, none is promoted
/// @param leaseNanos the time after the sending of a heartbeat that a quorum has confirmed, in
///   which the leader may serve reads, or 0 for no lease. The quorum counts only members with a
///   lease at least as long, since the lease rests on their promises. See [#withLease]
public record RaftConfig(
    long id,
    int electionTicks,
    int heartbeatTicks,
    long maxAppendBytes,
    int maxInflightMessages,
    long maxInflightBytes,
    long maxUncommittedBytes,
    long maxCommittedBytes,
    long maxWaitingBytes,
    int probeEntries,
    boolean preVote,
    boolean checkQuorum,
    boolean suspect,
    int priority,
    long promotionMargin,
    long leaseNanos) {
  public static final int HIGHEST_PRIORITY = 10;

  public RaftConfig {
    Check.that(id != 0, "a member's id is not 0");
    Check.that(heartbeatTicks > 0, "heartbeatTicks is at least 1");
    Check.that(electionTicks > heartbeatTicks, "electionTicks exceeds heartbeatTicks");
    Check.that(maxWaitingBytes > 0, "maxWaitingBytes is positive");
    Check.that(probeEntries >= 0, "probeEntries is not negative");
    Check.that(priority >= 0 && priority <= HIGHEST_PRIORITY, "priority is between 0 and 10");
    Check.that(
        promotionMargin >= 0 && leaseNanos >= 0, "promotionMargin and leaseNanos are not negative");
    Check.that(leaseNanos == 0 || checkQuorum, "leases need checkQuorum");
  }

  /// The defaults: ten ticks to an election, one to a heartbeat, no preference, no promotion, no
  /// leases.
  public static RaftConfig of(long id) {
    return of(id, 10, RaftOptions.DEFAULT);
  }

  public static RaftConfig of(long id, int electionTicks, RaftOptions options) {
    return new RaftConfig(
        id,
        electionTicks,
        options.heartbeatTicks(),
        options.maxAppendBytes(),
        options.maxInflightMessages(),
        options.maxInflightBytes(),
        options.maxUncommittedBytes(),
        options.maxCommittedBytes(),
        options.maxWaitingBytes(),
        options.probeEntries(),
        true,
        true,
        false,
        HIGHEST_PRIORITY,
        0,
        0);
  }

  public RaftConfig withSuspect(boolean suspect) {
    return suspect == this.suspect
        ? this
        : with(id, electionTicks, suspect, priority, promotionMargin, leaseNanos);
  }

  public RaftConfig withPriority(int priority) {
    return with(id, electionTicks, suspect, priority, promotionMargin, leaseNanos);
  }

  public RaftConfig withPromotionMargin(long entries) {
    return with(id, electionTicks, suspect, priority, entries, leaseNanos);
  }

  /// Enables leases. `driftPercent` bounds how much the clocks of two members may differ over any
  /// interval. The lease is one tick shorter than the election timeout, because a member may count
  /// its first tick at once.
  public RaftConfig withLease(Duration tick, int driftPercent) {
    Check.that(driftPercent > 0 && driftPercent < 100, "driftPercent is between 1 and 99");
    long nanos = tick.toNanos() * (electionTicks - 1) / 100 * (100 - driftPercent);
    return with(id, electionTicks, suspect, priority, promotionMargin, nanos);
  }

  private RaftConfig with(
      long id,
      int electionTicks,
      boolean suspect,
      int priority,
      long promotionMargin,
      long leaseNanos) {
    return new RaftConfig(
        id,
        electionTicks,
        heartbeatTicks,
        maxAppendBytes,
        maxInflightMessages,
        maxInflightBytes,
        maxUncommittedBytes,
        maxCommittedBytes,
        maxWaitingBytes,
        probeEntries,
        preVote,
        checkQuorum,
        suspect,
        priority,
        promotionMargin,
        leaseNanos);
  }
}
