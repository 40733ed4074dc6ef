package io.concordkv.raft.consensus;

import io.concordkv.base.Check;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.Message;
import io.concordkv.raft.Role;
import io.concordkv.raft.quorum.VoteResult;
import io.concordkv.raft.read.ReadRounds;
import org.jspecify.annotations.Nullable;

/// Moves a member between the roles of follower, candidate and leader: after the terms of messages,
/// the results of elections, and changes of the configuration.
final class RoleTransitions {
  private final MemberState self;
  private final RaftLog log;
  private final Suspicion suspicion;
  private final Election election;
  private final ReadRounds reads;

  /// Null unless this member leads. Only this class sets it.
  @Nullable LeaderTerm leadership;

  RoleTransitions(
      MemberState self, RaftLog log, Suspicion suspicion, Election election, ReadRounds reads) {
    this.self = self;
    this.log = log;
    this.suspicion = suspicion;
    this.election = election;
    this.reads = reads;
  }

  /// Whether the election should handle a vote request.
  boolean admitVote(Message.Vote vote) {
    if (vote.term() < self.term) {
      if (vote.pre()) {
        self.out.send(election.reply(vote, self.term, false));
      }
      return false;
    }
    if (!vote.transfer() && election.leaseRuns()) {
      return false;
    }
    if (vote.term() > self.term) {
      if (!vote.transfer() && election.leaderIsFresh()) {
        return false;
      }
      if (!vote.pre()) {
        follow(vote.term(), 0);
      }
    }
    return true;
  }

  void voteReply(Message.VoteReply reply) {
    // A pre-vote is granted for a term that has not started.
    boolean forecast = reply.pre() && reply.granted();
    if (!forecast && !admitReply(reply)) {
      return;
    }
    learn(reply.committed());
    var awaited = reply.pre() ? Role.PRE_CANDIDATE : Role.CANDIDATE;
    if (self.role == awaited && reply.term() == self.term + (forecast ? 1 : 0)) {
      poll(reply.from(), reply.granted());
    }
  }

  /// Another member reports a committed position. If it reveals a newer configuration, the campaign
  /// ends, because it asked the wrong voters.
  private void learn(LogPosition committed) {
    if (leadership == null
        && !suspicion.suspect()
        && committed.index() > log.committed()
        && log.matches(committed)) {
      log.commit(committed.index());
      if (self.role != Role.FOLLOWER && self.awaitsConfiguration()) {
        follow(self.term, 0);
      }
    }
  }

  /// Whether to accept a message from a leader. If so, the sender is this member's leader from here
  /// on.
  boolean admitLeader(Message message) {
    if (message.term() < self.term) {
      // Informs a leader of a past term, which may learn of the new one from no other member.
      self.out.promise(
          new Message.AppendReply(
              self.id(), message.from(), self.term, 0, false, LogPosition.START, false));
      return false;
    }
    Check.that(
        message.term() > self.term || self.role != Role.LEADER,
        "term %d has one leader, not also member %d",
        message.term(),
        message.from());
    Check.that(
        message.term() > self.term || self.leader == 0 || self.leader == message.from(),
        "term %d has one leader, not also member %d",
        message.term(),
        message.from());
    if (message.term() > self.term || self.role != Role.FOLLOWER || self.leader != message.from()) {
      follow(message.term(), message.from());
    } else {
      election.heard();
    }
    return true;
  }

  /// Whether a message is of the current term. A message of a later term ends the current one.
  boolean admitReply(Message message) {
    if (message.term() > self.term) {
      follow(message.term(), 0);
    }
    return message.term() == self.term;
  }

  void follow(long term, long leader) {
    if (leadership != null) {
      leadership.resign();
      leadership = null;
    }
    if (term != self.term) {
      self.term = term;
      self.vote = 0;
      election.calm();
    }
    if (suspicion.suspect() && leader != 0 && self.vote == 0) {
      // This member may have voted for the leader and lost the vote.
      self.vote = leader;
    }
    self.role = Role.FOLLOWER;
    self.leader = leader;
    if (leader != 0) {
      election.heard();
    }
    election.restart();
  }

  void campaign(boolean pre, boolean transfer) {
    self.leader = 0;
    if (pre) {
      self.role = Role.PRE_CANDIDATE;
      election.request(true, transfer);
      poll(self.id(), true);
    } else {
      self.role = Role.CANDIDATE;
      self.term++;
      self.vote = self.id();
      election.request(false, transfer);
    }
  }

  void poll(long voter, boolean granted) {
    var result = election.count(voter, granted);
    if (result == VoteResult.LOST) {
      follow(self.term, 0);
    } else if (result == VoteResult.WON && self.role == Role.PRE_CANDIDATE) {
      campaign(false, false);
    } else if (result == VoteResult.WON) {
      self.role = Role.LEADER;
      self.leader = self.id();
      election.calm();
      election.restart();
      leadership = new LeaderTerm(self, reads);
    }
  }

  void reconfigure(Configuration next) {
    if (next.equals(self.configuration)) {
      return;
    }
    if (leadership != null) {
      leadership.announce(next);
    }
    self.reconfigure(next);
    if (leadership != null && !next.mayLead(self.id())) {
      follow(self.term, 0);
    } else if (leadership != null) {
      leadership.reconfigured();
    }
  }
}
