package io.concordkv.raft.consensus;

import java.util.random.RandomGenerator;

/// Recovery of a member that may have lost acknowledged state.
///
/// A member with a damaged or reverted disk may have lost entries that it acknowledged, its term
/// and its vote. Other members may have relied on them to commit entries or to elect a leader. So
/// this member makes no promises until nothing depends on the lost state:
///
/// 1. It responds to every append with `lost`. The reply names this loss by a random nonce (in
///    `index`) and the end of the remaining log. The member grants no vote, does not campaign and
///    confirms no reads.
/// 2. A leader that hears of a new loss resets the member's match index, excludes it from every
///    quorum, and appends an empty entry, the barrier. Once the barrier is committed, a quorum
///    *without* this member has followed the leader since the loss. Hence this member's votes
///    before the loss elected no leader of a later term: the voters of that leader would share a
///    member with the quorum, and it would have refused the barrier. All entries committed in
///    earlier terms are in this leader's log, before the barrier.
/// 3. The leader then sends the commit index to the member, in a heartbeat with the nonce as its
///    context. Once the member has all entries up to there, matched and durable, it has everything
///    that it may have acknowledged and is trusted again.
///
/// Acknowledgements from before the loss may still be in flight. They name indexes below the
/// barrier, which did not exist at that time. The leader ignores them until it receives one from
/// behind the barrier. Later they are harmless, since `match` never decreases.
///
/// A lost vote may still count for a candidate that waits for other votes. A candidate waits at
/// most two election timeouts, so this member abstains for four after its start, even if it is
/// trusted earlier. Only this rule depends on time.
public final class Suspicion {
  private static final int ABSTENTION_TIMEOUTS = 4;

  private final MemberState self;
  private final RandomGenerator random;

  /// A random number, never 0, that names this loss in the messages with the leader.
  private long nonce;

  /// Whether this member may lack entries that it has acknowledged.
  private boolean suspect;

  /// The ticks for which this member still grants no vote, even if it is no longer suspect.
  private int abstentionTicks;

  /// The term of the leader that has named `target`. In another term, the target does not count.
  private long targetTerm;

  /// The index that must be committed and durable here to end the suspicion, or 0 until a leader
  /// has named one.
  private long target;

  Suspicion(MemberState self, RandomGenerator random) {
    this.self = self;
    this.random = random;
    begin(self.config.suspect());
  }

  /// The leader has counted on entries that this member lacks: its disk was reverted to an older
  /// copy, or has lost synced writes.
  void entriesLost() {
    begin(true);
    if (self.vote == 0) {
      // This member may have voted for the leader and lost the vote.
      self.vote = self.leader;
    }
  }

  private void begin(boolean lost) {
    this.suspect = lost;
    this.target = 0;
    this.abstentionTicks = suspect ? ABSTENTION_TIMEOUTS * self.config.electionTicks() : 0;
    // Negative, to differ from the context of every read round.
    this.nonce = random.nextLong() | Long.MIN_VALUE;
  }

  public boolean suspect() {
    return suspect;
  }

  long nonce() {
    return nonce;
  }

  boolean mayVote() {
    return !suspect && abstentionTicks == 0;
  }

  public void tick() {
    if (abstentionTicks > 0) {
      abstentionTicks--;
    }
  }

  /// Whether the context of a heartbeat is the nonce of a loss, not a read round.
  public static boolean isNonce(long context) {
    return context < 0;
  }

  /// The leader knows of the loss `named` and reports the commit index that this member has to
  /// reach.
  void hear(long named, long committed) {
    if (named == nonce) {
      target = committed;
      targetTerm = self.term;
    }
  }

  /// Ends the suspicion if its conditions are met. Returns whether it just ended.
  boolean resolve() {
    if (!suspect
        || target == 0
        || targetTerm != self.term
        || self.log.committed() < target
        || self.log.persisted() < target) {
      return false;
    }
    suspect = false;
    return true;
  }
}
