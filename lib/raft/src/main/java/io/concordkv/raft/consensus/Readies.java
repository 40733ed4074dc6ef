package io.concordkv.raft.consensus;

import io.concordkv.raft.HardState;
import io.concordkv.raft.Ready;
import io.concordkv.raft.Role;

/// Builds each [Ready] from the changes since the previous one, and tracks the durable term and
/// vote.
final class Readies {
  private final MemberState self;

  /// The number of the last [Ready].
  private long made;

  /// The term, vote and commit index in the last [Ready].
  private HardState reported;

  /// The last term that the driver has reported as durable.
  private long durableTerm;

  /// The durable vote in that term, or 0.
  private long durableVote;

  /// The role in the last [Ready].
  private Role reportedRole = Role.FOLLOWER;

  /// The leader in the last [Ready], or 0.
  private long reportedLeader;

  Readies(MemberState self, HardState hardState) {
    this.self = self;
    this.reported = hardState;
    this.durableTerm = hardState.term();
    this.durableVote = hardState.vote();
  }

  boolean any() {
    return !self.out.isEmpty()
        || self.log.hasUnhanded()
        || self.log.hasUnissued(self.config.maxCommittedBytes())
        || hardStateChanged()
        || self.role != reportedRole
        || self.leader != reportedLeader;
  }

  Ready next() {
    var log = self.log;
    long number = ++made;
    boolean writing = log.writing();
    HardState hardState = null;
    boolean mustSync = false;
    if (hardStateChanged()) {
      hardState = new HardState(self.term, self.vote, log.committed());
      mustSync = hardState.mustSync(reported);
      reported = hardState;
    }
    var snapshot = log.handSnapshot();
    var entries = log.hand(number);
    var out = self.out;
    // A message may acknowledge state of an earlier Ready, so it must not leave before that is
    // durable.
    mustSync |=
        snapshot != null
            || !entries.isEmpty()
            || (writing && !out.messagesAfterPersist().isEmpty());
    var ready =
        new Ready(
            number,
            self.role,
            self.leader,
            hardState,
            snapshot,
            entries,
            mustSync,
            out.messages(),
            out.messagesAfterPersist(),
            log.issue(self.config.maxCommittedBytes()),
            out.readStates());
    if (!ready.needsDisk()) {
      log.dropLastWrite();
    }
    out.clear();
    reportedRole = self.role;
    reportedLeader = self.leader;
    return ready;
  }

  void persisted(Ready ready) {
    if (ready.needsDisk()) {
      self.log.persisted(ready.number());
    }
    var hardState = ready.hardState();
    if (hardState != null) {
      durableTerm = hardState.term();
      durableVote = hardState.vote();
    }
  }

  boolean termAndVoteAreDurable() {
    return durableTerm == self.term && durableVote == self.vote;
  }

  /// Whether a candidate's vote for itself counts.
  boolean ownVoteIsDurable() {
    return durableTerm == self.term && durableVote == self.id();
  }

  private boolean hardStateChanged() {
    return reported.term() != self.term
        || reported.vote() != self.vote
        || reported.committed() != self.log.committed();
  }
}
