package io.concordkv.raft.consensus;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.raft.ConfigChange;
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
import io.concordkv.raft.read.ReadRounds;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// One member of a Raft group, as a deterministic state machine.
///
/// The members of a group have to agree on one log of commands, although messages are lost, delayed
/// and reordered and members crash. This class dispatches each input to the part that handles it.
/// [RoleTransitions] decides which role the member plays.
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
  private final Readies readies;
  private final RoleTransitions roles;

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
    var reads = new ReadRounds(random.nextLong(), MAX_WAITING_READS);
    this.suspicion = new Suspicion(self, random);
    this.election = new Election(self, suspicion, random);
    this.following = new Following(self, suspicion);
    this.roles = new RoleTransitions(self, log, suspicion, election, reads);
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
    if (roles.leadership != null) {
      if (!roles.leadership.tick()) {
        roles.follow(self.term, 0);
      }
    } else if (self.leader == 0 && !readies.termAndVoteAreDurable()) {
      election.tickWithoutTimeout();
    } else if (election.tick()) {
      roles.campaign(self.config.preVote() && !self.quorum.isOnly(self.id()), false);
    }
  }

  /// Handles a message. Messages to other members and stale terms change nothing.
  public void step(Message message) {
    if (message.to() != self.id() || message.from() == self.id()) {
      return;
    }
    switch (message) {
      case Message.ReadIndex read -> {
        if (roles.leadership != null) {
          roles.leadership.read(read);
        } else {
          self.out.send(
              new Message.ReadIndexReply(self.id(), read.from(), self.term, read.token(), 0));
        }
      }
      // The response is valid in any term.
      case Message.ReadIndexReply reply -> self.out.answer(reply.token(), reply.index());
      case Message.Propose proposal -> {
        if (roles.leadership != null) {
          roles.leadership.propose(proposal.commands());
        }
      }
      case Message.Vote vote -> {
        if (roles.admitVote(vote)) {
          election.answer(vote);
        }
      }
      case Message.VoteReply reply -> roles.voteReply(reply);
      case Message.Append append -> {
        if (roles.admitLeader(append)) {
          following.append(append);
        }
      }
      case Message.Heartbeat heartbeat -> {
        if (roles.admitLeader(heartbeat)) {
          following.heartbeat(heartbeat);
        }
      }
      case Message.InstallSnapshot install -> {
        if (roles.admitLeader(install)) {
          following.install(install);
        }
      }
      case Message.AppendReply reply -> {
        if (roles.admitReply(reply) && roles.leadership != null) {
          roles.leadership.appendReply(reply);
        }
      }
      case Message.HeartbeatReply reply -> {
        if (roles.admitReply(reply) && roles.leadership != null) {
          roles.leadership.heartbeatReply(reply);
        }
      }
      case Message.TimeoutNow order -> {
        if (roles.admitReply(order) && self.role == Role.FOLLOWER && election.mayCampaign()) {
          roles.campaign(false, true);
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
      roles.campaign(true, false);
    }
  }

  /// Appends all `commands` to the leader's log, or none.
  public ProposeResult propose(List<Bytes> commands) {
    return roles.leadership != null
        ? roles.leadership.propose(commands)
        : new ProposeResult.NotLeader(self.leader);
  }

  /// Appends a configuration change to the leader's log. It takes effect when it is applied. The
  /// state machine of every member receives `context` with the entry, in a [ConfigurationEntry].
  public ProposeResult changeConfig(ConfigChange change, Bytes context) {
    return roles.leadership != null
        ? roles.leadership.changeConfig(change, context)
        : new ProposeResult.NotLeader(self.leader);
  }

  /// Requests a read index. The response is a [ReadState] with the same token.
  public void readIndex(long token) {
    if (roles.leadership != null) {
      roles.leadership.read(self.id(), token);
    } else if (self.leader == 0 || self.isWitness()) {
      self.out.answer(token, 0);
    } else {
      // A member that may have forgotten a later leader must not confirm this one.
      long confirmed = suspicion.suspect() ? 0 : self.term;
      self.out.send(new Message.ReadIndex(self.id(), self.leader, confirmed, token));
    }
  }

  /// Starts a leadership transfer. False if this member is not the leader, or `to` may not lead or
  /// lags behind.
  public boolean transferLeadership(long to) {
    return roles.leadership != null && roles.leadership.transfer(to);
  }

  /// Sets whether the leader keeps its commit index, as if all acknowledgements were late.
  /// Replication and reads continue. The hold ends with the leadership.
  public void holdCommits(boolean held) {
    if (roles.leadership != null) {
      roles.leadership.holdCommits(held);
    }
  }

  /// Sets whether this member is about to leave the group. Then it reports the lowest priority, so
  /// that no leader hands over to it by itself.
  public void leaving(boolean leaving) {
    self.leaving = leaving;
  }

  /// Sets whether this member must not campaign while it is the only voter. Its disk may be an old
  /// copy, which no vote of another member would reveal.
  public void holdAsSoleVoter(boolean held) {
    self.held = held;
  }

  /// Sets the number of ticks for which the log or the state machine has made no progress. After
  /// two election timeouts, a leader transfers leadership if a quorum of the others is much faster.
  public void stalled(int ticks) {
    self.stalledTicks = ticks;
  }

  /// On the leader: whether `member` has recently taken an election timeout to store entries.
  public boolean isSlow(long member) {
    return roles.leadership != null && roles.leadership.isSlow(member);
  }

  /// Whether this member may have lost entries. The driver must store that before further entries.
  public boolean isSuspect() {
    return suspicion.suspect();
  }

  public long lastIndex() {
    return log.lastIndex();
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
      roles.poll(self.id(), true);
    }
    if (roles.leadership != null) {
      roles.leadership.persisted();
    }
    resolveSuspicion();
  }

  public void applied(long index) {
    while (log.applied() < index) {
      var entry = log.applyNext();
      if (entry != null && entry.kind() == Entry.Kind.CONFIGURATION) {
        roles.reconfigure(entry.configuration());
      }
    }
    if (roles.leadership != null) {
      roles.leadership.applied();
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
    if (roles.leadership != null) {
      roles.leadership.unreachable(member);
    }
  }

  public void reportSnapshot(long member, boolean delivered) {
    if (roles.leadership != null) {
      roles.leadership.snapshotEnded(member, delivered);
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
    return roles.leadership != null && !hasReady() && roles.leadership.canQuiesce(lives);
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
    var followers =
        roles.leadership == null ? RaftStatus.NO_FOLLOWERS : roles.leadership.followers();
    return self.status(suspicion.suspect(), followers);
  }

  /// For the simulator's invariants.
  public RaftBacklog backlog() {
    return roles.leadership == null ? self.backlog() : roles.leadership.backlog();
  }

  /// Whether this member leads and may serve reads at `nanos` under its lease, without a round of
  /// heartbeats. For the simulator's invariants.
  public boolean leaseHolds(long nanos) {
    return roles.leadership != null && roles.leadership.leaseHolds(nanos);
  }

  private void settle() {
    if (roles.leadership != null) {
      roles.leadership.settle();
    }
  }

  private void resolveSuspicion() {
    if (suspicion.resolve() && self.leader != 0) {
      following.trusted();
    }
  }
}
