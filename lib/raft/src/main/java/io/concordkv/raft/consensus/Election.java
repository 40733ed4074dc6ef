package io.concordkv.raft.consensus;

import io.concordkv.raft.Message;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.Role;
import io.concordkv.raft.quorum.Ballot;
import io.concordkv.raft.quorum.VoteResult;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.random.RandomGenerator;

/// Elections: the election timer, the votes that this member grants and the votes that it collects
/// (Ongaro and Ousterhout 2014, section 5.2; PreVote and leases: Ongaro 2014, sections 9.6 and
/// 4.2.3).
///
/// A vote is a promise, so the reply leaves only once term and vote are durable. The same holds for
/// a candidate's own request. Otherwise the candidate could crash, forget its term and count the
/// replies for a different log.
final class Election {
  private static final int HURRIES = 6;
  private static final int HURRY_TICKS = 3;

  /// The term in which the founders of a group start. Its leaders have later ones.
  private static final long FIRST_TERM = 1;

  private final MemberState self;
  private final Suspicion suspicion;
  private final RandomGenerator random;
  private final TreeMap<Long, Ballot> ballots = new TreeMap<>();

  /// The ticks since this member last heard a leader, granted a vote or restarted the timer.
  private int elapsedTicks;

  /// The randomized value of `elapsedTicks` at which this member campaigns.
  private int timeoutTicks;

  /// Ticks since the last message of a leader, or since the start: earlier messages are forgotten.
  private int quietTicks;

  /// Remaining election rounds with a short timeout.
  private int hurries;

  /// Whether, since the start, no leader was heard and no quorum was connected.
  private boolean first = true;

  Election(MemberState self, Suspicion suspicion, RandomGenerator random) {
    this.self = self;
    this.suspicion = suspicion;
    this.random = random;
    restart();
  }

  /// Draws a new election timeout and starts it.
  void restart() {
    int election = self.config.electionTicks();
    int reserve = election * (RaftConfig.HIGHEST_PRIORITY - self.config.priority());
    elapsedTicks = 0;
    timeoutTicks =
        hurries > 0
            ? shortly()
            : election + random.nextInt(election) + reserve / RaftConfig.HIGHEST_PRIORITY;
    ballots.clear();
  }

  /// The leader is alive. A member with a short timeout returns to a full one.
  void heard() {
    first = false;
    if (hurries > 0) {
      calm();
      restart();
    }
    elapsedTicks = 0;
    quietTicks = 0;
  }

  /// The leader may be gone: shortens the next timeouts. The delay is random, so that members
  /// rarely ask at the same time. Several rounds are short, in case the others learn of the loss
  /// later or two members did ask at once. With leases this does nothing: a closed connection does
  /// not end a promise to the leader.
  void hurry() {
    if (self.config.preVote() && self.config.leaseNanos() == 0) {
      hurries = HURRIES;
      timeoutTicks = Math.min(timeoutTicks, elapsedTicks + shortly());
    }
  }

  /// Shortens the first election: the member asks soon after a quorum is connected. One voter asks
  /// at the next tick, and the others wait a little, so that two members rarely ask at once. It is
  /// the one that is to begin `alone`, or else the connected one with the lowest id. A member with
  /// a lower priority leaves both to the others. Returns whether to ask at once: the group is new.
  boolean reached(LongPredicate members, boolean alone) {
    if (first
        && self.config.priority() == RaftConfig.HIGHEST_PRIORITY
        && self.quorum.result(voter -> reach(voter, members)) == VoteResult.WON) {
      first = false;
      hurry();
      if (hurries > 0
          && (alone
              || self.configuration.voters().stream()
                  .noneMatch(voter -> voter < self.id() && members.test(voter)))) {
        timeoutTicks = elapsedTicks + 1;
      }
      return alone && hurries > 0 && self.term == FIRST_TERM && self.vote == 0 && mayCampaign();
    }
    return false;
  }

  private Ballot reach(long voter, LongPredicate members) {
    return voter == self.id() || members.test(voter) ? Ballot.GRANTED : Ballot.OPEN;
  }

  /// Returns to full timeouts after the current one.
  void calm() {
    hurries = 0;
  }

  /// Returns whether it is time to campaign. A single voter does not wait.
  boolean tick() {
    elapsedTicks++;
    quietTicks++;
    return mayCampaign() && (elapsedTicks >= timeoutTicks || self.quorum.isOnly(self.id()));
  }

  /// A tick in which the election waits for this member's disk. It does not count for the timeout:
  /// otherwise each round would end before a slow disk has stored its vote.
  void tickWithoutTimeout() {
    quietTicks++;
  }

  boolean mayCampaign() {
    return self.configuration.mayLead(self.id())
        && suspicion.mayVote()
        && !self.log.resetting()
        && !self.awaitsConfiguration()
        && !(self.held && self.quorum.isOnly(self.id()));
  }

  /// Whether this member heard from its leader within the election timeout and should refuse other
  /// candidates.
  boolean leaderIsFresh() {
    return self.config.checkQuorum()
        && self.leader != 0
        && hurries == 0
        && elapsedTicks < self.config.electionTicks();
  }

  /// Whether a leader may still rely on this member's promise to grant no vote, in any term.
  boolean leaseRuns() {
    return self.config.leaseNanos() > 0
        && (self.role == Role.LEADER || quietTicks < self.config.electionTicks());
  }

  /// Sends requests to all voters. The caller has set term, vote and role. In a real election the
  /// member's own vote counts only once it is durable, see [#count].
  void request(boolean pre, boolean transfer) {
    hurries = Math.max(0, hurries - 1);
    restart();
    long term = pre ? self.term + 1 : self.term;
    for (long voter : self.configuration.members()) {
      if (voter == self.id() || !self.configuration.votes(voter)) {
        continue;
      }
      var vote = new Message.Vote(self.id(), voter, term, self.log.last(), pre, transfer);
      if (pre) {
        self.out.send(vote);
      } else {
        self.out.promise(vote);
      }
    }
  }

  Message.VoteReply reply(Message.Vote request, long term, boolean granted) {
    var committed = self.log.position(self.log.committed());
    return new Message.VoteReply(
        self.id(), request.from(), term, granted, request.pre(), committed);
  }

  private int shortly() {
    return 1 + random.nextInt(HURRY_TICKS);
  }

  VoteResult count(long voter, boolean granted) {
    ballots.putIfAbsent(voter, granted ? Ballot.GRANTED : Ballot.REFUSED);
    return self.quorum.result(id -> ballots.getOrDefault(id, Ballot.OPEN));
  }

  /// Responds to a request of the current term or, with `pre`, of a later one.
  void answer(Message.Vote request) {
    boolean free =
        self.vote == request.from()
            || (self.vote == 0 && self.leader == 0)
            || (request.pre() && request.term() > self.term);
    boolean granted = free && suspicion.mayVote() && request.last().upToDate(self.log.last());
    long term = granted ? request.term() : self.term;
    var reply = reply(request, term, granted);
    if (request.pre()) {
      self.out.send(reply);
      return;
    }
    if (granted) {
      self.vote = request.from();
      elapsedTicks = 0;
    }
    self.out.promise(reply);
  }
}
