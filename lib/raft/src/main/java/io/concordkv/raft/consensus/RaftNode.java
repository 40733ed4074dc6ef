package io.concordkv.raft.consensus;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.raft.ConfigChange;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.Entry;
import io.concordkv.raft.HardState;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.Message;
import io.concordkv.raft.ProposeResult;
import io.concordkv.raft.RaftBacklog;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Ready;
import io.concordkv.raft.Role;
import io.concordkv.raft.SiteLayout;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.raft.quorum.VoteResult;
import io.concordkv.raft.read.ReadRounds;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// One member of a Raft group, as a deterministic state machine.
///
/// The members of a group have to agree on one log of commands, although messages are lost, delayed
/// and reordered and members crash. This class decides which role the member plays and dispatches
/// each input to the part that handles it.
///
/// 1. **Election.** A follower that hears no leader for an election timeout asks whether it would
///    win, then requests votes in a new term ([Election]). A majority of votes makes it the leader.
/// 2. **Replication.** The leader appends proposals to its log and sends them to the other members
///    ([LeaderTerm]). They store the entries and acknowledge them ([Following]).
/// 3. **Commit.** An entry of the leader's term is committed, with all before it, once a majority
///    has it on disk.
/// 4. **Apply.** Every member hands out committed entries in log order ([Ready]); the driver
///    applies them and reports back with [#applied(long)].
/// 5. **Configuration.** A CONFIGURATION entry takes effect when it is applied. A leader that it
///    removes informs the others and steps down.
///
/// Invariants:
/// - A term has at most one leader.
/// - A member grants at most one vote in a term. The vote is durable before the reply leaves.
/// - Entries with equal index and term are equal in all logs, with all before them ([RaftLog]).
/// - A new leader has every committed entry. Committed entries are never replaced.
/// - At most one configuration change is uncommitted.
/// - A member that may have lost entries promises nothing until it has them again ([Suspicion]).
public final class RaftNode {
  /// Limit of reads that wait on a leader. More are refused.
  private static final int MAX_WAITING_READS = 1 << 16;

  private final MemberState self;
  private final RaftLog log;
  private final Suspicion suspicion;
  private final Election election;
  private final Following following;
  private final ReadRounds reads;
  private final Readies readies;
  private @Nullable LeaderTerm leadership;

  /// Resumes from persisted state.
  ///
  /// @param start position and configuration up to which the log was trimmed
  /// @param entries the stored log after `start`
  /// @param applied the last index that the state machine has
  public RaftNode(
      RaftConfig config,
      RandomGenerator random,
      SnapshotMark start,
      List<Entry> entries,
      HardState hardState,
      long applied) {
    long last = start.last().index() + entries.size();
    // A damaged disk may have lost entries that this member knew to be committed.
    long committed =
        config.suspect() ? Math.min(hardState.committed(), last) : hardState.committed();
    this.log = new RaftLog(start.last(), entries, committed, applied);
    this.self = new MemberState(config, log, start.configurationAt(applied, entries), hardState);
    this.readies = new Readies(self, hardState);
    this.reads = new ReadRounds(random.nextLong(), MAX_WAITING_READS);
    this.suspicion = new Suspicion(self, random);
    this.election = new Election(self, suspicion, random);
    this.following = new Following(self, suspicion);
    Check.that(
        !config.suspect() || !self.quorum.isOnly(config.id()),
        "the only voter cannot recover lost entries from other members");
  }

  /// Sets the driver's monotonic time. Only leases use it, and only until the next [#ready()].
  public void time(long nanos) {
    self.nowNanos = nanos;
    self.timeKnown = true;
  }

  public void tick() {
    suspicion.tick();
    if (leadership != null) {
      if (!leadership.tick()) {
        follow(self.term, 0);
      }
    } else if (election.tick()) {
      campaign(self.config.preVote() && !self.quorum.isOnly(self.id()), false);
    }
  }

  /// Handles a message. Messages to other members and stale terms change nothing.
  public void step(Message message) {
    if (message.to() != self.id() || message.from() == self.id()) {
      return;
    }
    switch (message) {
      case Message.ReadIndex read -> {
        if (leadership != null) {
          leadership.read(read.from(), read.token());
        } else {
          self.out.send(
              new Message.ReadIndexReply(self.id(), read.from(), self.term, read.token(), 0));
        }
      }
      // The answer is valid in any term.
      case Message.ReadIndexReply reply -> self.out.answer(reply.token(), reply.index());
      case Message.Propose proposal -> {
        if (leadership != null) {
          leadership.propose(proposal.commands());
        }
      }
      case Message.Vote vote -> {
        if (admitVote(vote)) {
          election.answer(vote);
        }
      }
      case Message.VoteReply reply -> voteReply(reply);
      case Message.Append append -> {
        if (admitLeader(append)) {
          following.append(append);
        }
      }
      case Message.Heartbeat heartbeat -> {
        if (admitLeader(heartbeat)) {
          following.heartbeat(heartbeat);
        }
      }
      case Message.InstallSnapshot install -> {
        if (admitLeader(install)) {
          following.install(install);
        }
      }
      case Message.AppendReply reply -> {
        if (admitReply(reply) && leadership != null) {
          leadership.appendReply(reply);
        }
      }
      case Message.HeartbeatReply reply -> {
        if (admitReply(reply) && leadership != null) {
          leadership.heartbeatReply(reply);
        }
      }
      case Message.TimeoutNow order -> {
        if (admitReply(order) && self.role == Role.FOLLOWER && election.mayCampaign()) {
          campaign(false, true);
        }
      }
    }
    resolveSuspicion();
  }

  /// Reports that the connection of `member` closed, as it does when a process exits. If that
  /// member is the leader, this member soon starts a pre-vote. The report is a hint: members that
  /// still hear the leader refuse the vote.
  public void leaderLost(long member) {
    if (self.role == Role.FOLLOWER && self.leader == member) {
      election.hurry();
    }
  }

  /// Reports which members are connected. A member that has heard no leader since its start then
  /// requests votes as soon as a quorum is connected, without waiting for its timeout. Members that
  /// hear a leader refuse the vote.
  ///
  /// @param alone no other member begins the first election: in a new group, this one does at once
  public void connected(LongPredicate members, boolean alone) {
    if (self.role == Role.FOLLOWER && self.leader == 0 && election.reached(members, alone)) {
      campaign(true, false);
    }
  }

  /// Appends all `commands` to the leader's log, or none.
  public ProposeResult propose(List<Bytes> commands) {
    return leadership != null
        ? leadership.propose(commands)
        : new ProposeResult.NotLeader(self.leader);
  }

  /// Appends a configuration change to the leader's log. It takes effect when it is applied. The
  /// state machine of every member receives `context` with the entry, in a [ConfigurationEntry].
  public ProposeResult changeConfig(ConfigChange change, Bytes context) {
    return leadership != null
        ? leadership.changeConfig(change, context)
        : new ProposeResult.NotLeader(self.leader);
  }

  /// Requests a read index. The answer is a [ReadState] with the same token.
  public void readIndex(long token) {
    if (leadership != null) {
      leadership.read(self.id(), token);
    } else if (self.leader == 0 || self.isWitness()) {
      self.out.answer(token, 0);
    } else {
      self.out.send(new Message.ReadIndex(self.id(), self.leader, token));
    }
  }

  /// Starts a leadership transfer. False if this member is not the leader, or `to` may not lead or
  /// lags behind.
  public boolean transferLeadership(long to) {
    return leadership != null && leadership.transfer(to);
  }

  /// Sets whether this member is about to leave the group. Then it reports the lowest priority, so
  /// that no leader hands over to it by itself.
  public void leaving(boolean leaving) {
    self.leaving = leaving;
  }

  public void locate(SiteLayout sites) {
    self.sites = sites;
  }

  public boolean hasReady() {
    settle();
    return readies.any();
  }

  public Ready ready() {
    settle();
    self.timeKnown = false;
    return readies.next();
  }

  /// Everything in `ready` and all earlier Readys is durable.
  public void persisted(Ready ready) {
    readies.persisted(ready);
    if (self.role == Role.CANDIDATE && readies.ownVoteIsDurable()) {
      poll(self.id(), true);
    }
    if (leadership != null) {
      leadership.persisted();
    }
    resolveSuspicion();
  }

  public void applied(long index) {
    while (log.applied() < index) {
      var entry = log.applyNext();
      if (entry != null && entry.kind() == Entry.Kind.CONFIGURATION) {
        reconfigure(entry.configuration());
      }
    }
    if (leadership != null) {
      leadership.applied();
    }
  }

  /// Reports that the driver holds a state that ends at `index` and replaces the current one once
  /// the log is known to be committed up to there. Entries up to `index` are accepted whatever the
  /// backlog.
  public void needs(long index) {
    self.neededIndex = Math.max(self.neededIndex, index);
  }

  /// Messages to `member` were dropped.
  public void reportUnreachable(long member) {
    if (leadership != null) {
      leadership.unreachable(member);
    }
  }

  public void reportSnapshot(long member, boolean delivered) {
    if (leadership != null) {
      leadership.snapshotEnded(member, delivered);
    }
  }

  /// Removes applied entries up to and including `index`. A follower that still needs them gets a
  /// snapshot.
  public void trim(long index) {
    log.trim(index);
  }

  /// The entry at `index`, durable or not; null if the log lacks it. For the simulator's
  /// invariants.
  public @Nullable Entry entry(long index) {
    return index > log.startIndex() && index <= log.lastIndex() ? log.entry(index) : null;
  }

  /// On the leader: whether nothing is in progress, and every member that `lives` has the whole log
  /// and knows that it is committed. These members must form a quorum.
  public boolean canQuiesce(LongPredicate lives) {
    return leadership != null && !hasReady() && leadership.canQuiesce(lives);
  }

  /// Whether this member follows `leader` in `term` and its log ends at `index`, committed and
  /// applied.
  public boolean follows(long leader, long term, long index) {
    return self.role == Role.FOLLOWER
        && self.leader == leader
        && self.term == term
        && !suspicion.suspect()
        && log.lastIndex() == index
        && log.applied() == index;
  }

  /// The position with `index`, which is that of an entry in the log or of the last one trimmed.
  public LogPosition position(long index) {
    return log.position(index);
  }

  public RaftStatus status() {
    var followers = leadership == null ? RaftStatus.NO_FOLLOWERS : leadership.followers();
    return self.status(suspicion.suspect(), followers);
  }

  /// For the simulator's invariants.
  public RaftBacklog backlog() {
    return leadership == null ? self.backlog() : leadership.backlog();
  }

  /// Whether this member leads and may serve reads at `nanos` under its lease, without a round of
  /// heartbeats. For the simulator's invariants.
  public boolean leaseHolds(long nanos) {
    return leadership != null && leadership.leaseHolds(nanos);
  }

  private void settle() {
    if (leadership != null) {
      leadership.settle();
    }
  }

  /// Whether the election should handle a vote request.
  private boolean admitVote(Message.Vote vote) {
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

  private void voteReply(Message.VoteReply reply) {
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
  private boolean admitLeader(Message message) {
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
  private boolean admitReply(Message message) {
    if (message.term() > self.term) {
      follow(message.term(), 0);
    }
    return message.term() == self.term;
  }

  private void follow(long term, long leader) {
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

  private void campaign(boolean pre, boolean transfer) {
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

  private void poll(long voter, boolean granted) {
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

  private void reconfigure(Configuration next) {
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

  private void resolveSuspicion() {
    if (suspicion.resolve() && self.leader != 0) {
      following.trusted();
    }
  }
}
