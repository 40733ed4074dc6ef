package io.concordkv.raft.consensus;

import io.concordkv.raft.Message;
import io.concordkv.raft.quorum.Ballot;
import io.concordkv.raft.quorum.VoteResult;
import io.concordkv.raft.read.LeaderLease;
import io.concordkv.raft.read.ReadRounds;

/// Linearizable reads on the leader. Before the leader responds to a read, a quorum has to confirm
/// that no newer leader can have committed anything. The confirmation is a round of heartbeats
/// (ReadIndex, Ongaro 2014, section 6.4) or, with leases enabled, a lease that is still valid
/// (section 6.4.1). A follower's request replaces the round if it forms a quorum with the leader.
final class Confirmation {
  private final MemberState self;
  private final ReadRounds reads;
  private final LeaderLease lease;
  private final long firstOfTerm;

  Confirmation(MemberState self, ReadRounds reads, long firstOfTerm) {
    this.self = self;
    this.reads = reads;
    this.lease = new LeaderLease(self.config.leaseNanos(), self.nowNanos);
    this.firstOfTerm = firstOfTerm;
  }

  /// Whether any read waits for the current round or the next one.
  boolean waiting() {
    return reads.waiting() || reads.context() != 0;
  }

  /// Queues a read. Returns false and refuses the read if the queue is full.
  boolean add(long member, long token) {
    boolean taken = reads.add(member, token);
    if (!taken) {
      answer(member, token, 0);
    }
    return taken;
  }

  /// Responds to a read if its request is a confirmation. The follower has sent it in this term,
  /// after its reads began. A newer leader that committed anything before then would have needed
  /// its vote or that of this member. The sender must be trusted.
  boolean answerAtOnce(Message.ReadIndex request) {
    var result =
        self.quorum.result(member ->
            member == self.id() || member == request.from() ? Ballot.GRANTED : Ballot.OPEN);
    boolean confirmed =
        request.term() == self.term
            && self.log.committed() >= firstOfTerm
            && result == VoteResult.WON;
    if (confirmed) {
      answer(request.from(), request.token(), self.log.committed());
    }
    return confirmed;
  }

  /// Responds to the queued reads if that is possible, otherwise starts a round. Returns the
  /// context of the new round, or 0 if no heartbeat is needed.
  long begin() {
    if (!reads.waiting() || reads.context() != 0 || self.log.committed() < firstOfTerm) {
      return 0;
    }
    long context = reads.begin(self.log.committed());
    if (self.timeKnown && leaseHolds(self.nowNanos)) {
      answerRound();
      return 0;
    }
    if (finish()) {
      return 0;
    }
    lease.sent(context, self.nowNanos);
    return context;
  }

  /// The context for a heartbeat that is due anyway.
  long heartbeat() {
    long context = reads.context();
    if (context == 0 && self.config.leaseNanos() > 0) {
      context = reads.nextContext();
      lease.sent(context, self.nowNanos);
    }
    return context;
  }

  /// Records the heartbeat reply of a trusted member. Returns whether it completed a round. A
  /// member that runs without leases, or with shorter ones, does not extend the leader's lease.
  boolean acknowledge(long member, long context, long leaseNanos) {
    if (leaseNanos >= self.config.leaseNanos()) {
      lease.acknowledged(member, context);
    }
    return reads.acknowledge(member, context) && finish();
  }

  /// Whether reads at `nanos` need no confirmation by other members. They need one while a
  /// committed configuration change is not applied here: on the other members it may be in force,
  /// and a member that remains alone then leads at once, whatever lease it granted.
  boolean leaseHolds(long nanos) {
    return lease.holds(nanos, self.id(), self.quorum) && !self.awaitsConfiguration();
  }

  /// The configuration changed: drops the lease, which rests on the old voters, and checks the
  /// current round against the new quorum.
  void reconfigure() {
    lease.forget();
    if (reads.context() != 0) {
      finish();
    }
  }

  /// Ends the lease: another member was told to campaign, and voters ignore their promises for it.
  void surrender() {
    lease.surrender();
  }

  /// The term is over: refuses all queued reads.
  void resign() {
    for (var read : reads.abandon()) {
      answer(read.member(), read.token(), 0);
    }
  }

  private boolean finish() {
    var result =
        self.quorum.result(member ->
            member == self.id() || reads.acknowledged(member) ? Ballot.GRANTED : Ballot.OPEN);
    if (result != VoteResult.WON) {
      return false;
    }
    answerRound();
    return true;
  }

  private void answerRound() {
    long index = reads.index();
    for (var read : reads.end()) {
      answer(read.member(), read.token(), index);
    }
  }

  private void answer(long member, long token, long index) {
    if (member == self.id()) {
      self.out.answer(token, index);
    } else {
      self.out.send(new Message.ReadIndexReply(self.id(), member, self.term, token, index));
    }
  }
}
