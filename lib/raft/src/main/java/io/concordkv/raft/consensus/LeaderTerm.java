package io.concordkv.raft.consensus;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.raft.ConfigChange;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.raft.Entry;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.Message;
import io.concordkv.raft.ProposeResult;
import io.concordkv.raft.RaftBacklog;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.progress.Progress;
import io.concordkv.raft.read.ReadRounds;
import java.util.List;
import java.util.SortedMap;
import java.util.function.LongPredicate;

/// One term as the leader, from the election until the leader steps down.
///
/// [#settle()] creates the messages that carry entries or a commit index, once per loop iteration.
/// All proposals and acknowledgements of the iteration share them. An idle follower with the full
/// log learns a new commit index at once. A follower with appends in flight learns it with its next
/// append, or after it responded to the last one.
///
/// An entry of this term is committed once a quorum has it, and so are all entries before it. An
/// entry of an earlier term is never committed by counting replicas (figure 8 of the paper). The
/// leader's own disk counts like that of any other member, up to its last durable entry.
final class LeaderTerm {
  private final MemberState self;
  private final Followers followers;
  private final Replication replication;
  private final Confirmation confirmation;
  private final Handover handover;
  private final Membership membership;

  /// The size of the entries after the commit index. It limits new proposals.
  private long uncommittedBytes;

  /// The ticks since the last check that a quorum is active.
  private int quorumTicks;

  /// The ticks since the last heartbeat.
  private int heartbeatTicks;

  /// Whether an input may have made messages or a commit due, which the next [Ready] works out.
  private boolean unsettled = true;

  /// Whether the driver has suspended the advance of the commit index.
  private boolean commitsHeld;

  LeaderTerm(MemberState self, ReadRounds reads) {
    this.self = self;
    long firstOfTerm = self.log.lastIndex() + 1;
    this.followers = new Followers(self);
    this.replication = new Replication(self, followers);
    this.confirmation = new Confirmation(self, reads, firstOfTerm);
    this.handover = new Handover(self, followers, confirmation);
    this.membership = new Membership(self, followers, firstOfTerm);
    for (long index = self.log.committed() + 1; index < firstOfTerm; index++) {
      var entry = self.log.entry(index);
      uncommittedBytes += entry.bytes();
      if (takesOut(entry)) {
        // Entries of earlier terms are committed together with the first entry of this term.
        replication.leavesAt(firstOfTerm);
      }
    }
    append(Entry.Kind.NO_OP, Bytes.EMPTY);
    commit();
  }

  /// Returns false if no quorum was heard from for an election timeout.
  boolean tick() {
    followers.tick();
    handover.tick();
    unsettled |= replication.tick();
    if (++quorumTicks >= self.config.electionTicks()) {
      quorumTicks = 0;
      if (self.config.checkQuorum() && !followers.hearsQuorum()) {
        return false;
      }
      followers.listen();
    }
    if (++heartbeatTicks >= self.config.heartbeatTicks()) {
      heartbeatTicks = 0;
      replication.heartbeat(confirmation.heartbeat());
    }
    changeByItself();
    return true;
  }

  ProposeResult propose(List<Bytes> commands) {
    long bytes = 0;
    for (var command : commands) {
      bytes += Entry.bytes(command);
    }
    if (handover.underWay()) {
      return new ProposeResult.NotLeader(0);
    }
    if (self.full()) {
      return new ProposeResult.Overloaded();
    }
    if (uncommittedBytes > 0 && uncommittedBytes + bytes > self.config.maxUncommittedBytes()) {
      return new ProposeResult.Overloaded();
    }
    var first = new LogPosition(self.log.lastIndex() + 1, self.term);
    for (var command : commands) {
      append(Entry.Kind.COMMAND, command);
    }
    return new ProposeResult.Accepted(first);
  }

  ProposeResult changeConfig(ConfigChange change, Bytes context) {
    if (handover.underWay()) {
      return new ProposeResult.NotLeader(0);
    }
    return switch (membership.plan(change)) {
      case ConfigChange.Outcome.Refused(var why) -> new ProposeResult.Refused(why);
      case ConfigChange.Outcome.Next(var next) -> {
        append(Entry.Kind.CONFIGURATION, new ConfigurationEntry(next, context).encode());
        yield new ProposeResult.Accepted(self.log.last());
      }
    };
  }

  void read(long member, long token) {
    unsettled |= confirmation.add(member, token);
  }

  void read(Message.ReadIndex request) {
    var peer = followers.find(request.from());
    if (peer == null || peer.lost() || !confirmation.answerAtOnce(request)) {
      read(request.from(), request.token());
    } else if (peer.state() == Progress.State.REPLICATE
        && peer.sentCommit() < Math.min(self.log.committed(), peer.next() - 1)) {
      // The read waits for the commit index.
      peer.nudge();
      unsettled = true;
    }
  }

  boolean transfer(long to) {
    return handover.begin(to);
  }

  boolean isSlow(long member) {
    var peer = followers.find(member);
    return peer != null && peer.delay().isSlow();
  }

  void appendReply(Message.AppendReply message) {
    var peer = followers.find(message.from());
    if (peer == null) {
      return;
    }
    peer.heard();
    if (message.lost() && peer.lossNonce() != message.index()) {
      lose(peer, message.index());
    }
    if (peer.lost()) {
      if (message.lost() || !message.accepted() || message.index() < peer.barrier()) {
        replication.rewind(peer, message);
        unsettled = true;
        return;
      }
      peer.found();
    }
    if (!message.accepted()) {
      long hint = self.log.candidate(message.hint().index(), message.hint().term());
      unsettled |= peer.refused(message.index(), hint);
    } else {
      Check.that(
          message.index() <= self.log.lastIndex(),
          "an acknowledged index (%d) is at most the last index sent (%d)",
          message.index(),
          self.log.lastIndex());
      unsettled = true;
      if (peer.accepted(message.index(), self.log.startIndex())) {
        commit();
        handover.hurry(peer);
      }
    }
  }

  void heartbeatReply(Message.HeartbeatReply message) {
    var peer = followers.find(message.from());
    if (peer == null) {
      return;
    }
    peer.heard();
    peer.delay().answered(self.config.heartbeatTicks());
    handover.heard(message.from(), message.priority());
    if (peer.state() == Progress.State.PROBE
        || (peer.match() < self.log.lastIndex() && peer.takeRepair())) {
      peer.nudge();
      unsettled = true;
    }
    if (!peer.lost()) {
      unsettled |= confirmation.acknowledge(peer.member(), message.context(), message.leaseNanos());
    }
  }

  void unreachable(long member) {
    var peer = followers.find(member);
    if (peer != null) {
      peer.unreachable();
    }
  }

  void snapshotEnded(long member, boolean delivered) {
    var peer = followers.find(member);
    if (peer != null) {
      peer.snapshotEnded(delivered);
    }
  }

  /// More of this member's log is durable.
  void persisted() {
    unsettled |= !self.configuration.witnesses().isEmpty();
    commit();
  }

  /// Entries were applied. One of them may have made the configuration joint.
  void applied() {
    changeByItself();
  }

  /// Called before `next` takes effect: the last chance to send the commit index to members that it
  /// removes.
  void announce(Configuration next) {
    settle();
    boolean leaves = !next.mayLead(self.id());
    for (var peer : followers.all()) {
      if (leaves || !next.members().contains(peer.member())) {
        replication.farewell(peer);
      }
    }
    if (leaves) {
      handover.retire(next);
    }
  }

  /// A new configuration is in force.
  void reconfigured() {
    followers.reconfigure();
    handover.reconfigure();
    confirmation.reconfigure();
    unsettled = true;
    commit();
  }

  /// Creates the messages that are due.
  void settle() {
    if (!unsettled) {
      return;
    }
    unsettled = false;
    long context = confirmation.begin();
    if (context != 0) {
      replication.heartbeat(context);
    }
    for (var peer : followers.all()) {
      replication.replicate(peer);
    }
  }

  /// The term is over: refuses the reads that wait here.
  void resign() {
    confirmation.resign();
  }

  SortedMap<Long, RaftStatus.Follower> followers() {
    return followers.status();
  }

  /// See [RaftNode#leaseHolds].
  boolean leaseHolds(long nanos) {
    return confirmation.leaseHolds(nanos);
  }

  RaftBacklog backlog() {
    return followers.backlog(uncommittedBytes, self.backlog());
  }

  private void changeByItself() {
    var next = handover.underWay() ? null : membership.due();
    if (next != null) {
      append(Entry.Kind.CONFIGURATION, Membership.entry(next));
    }
  }

  private void append(Entry.Kind kind, Bytes payload) {
    var entry = new Entry(self.log.lastIndex() + 1, self.term, kind, payload);
    self.log.append(entry);
    uncommittedBytes += entry.bytes();
    unsettled = true;
    if (takesOut(entry)) {
      replication.leavesAt(entry.index());
    }
  }

  private boolean takesOut(Entry entry) {
    return entry.kind() == Entry.Kind.CONFIGURATION && !entry.configuration().mayLead(self.id());
  }

  /// See [RaftNode#holdCommits].
  void holdCommits(boolean held) {
    commitsHeld = held;
    commit();
  }

  private void commit() {
    var log = self.log;
    long before = log.committed();
    long index = self.quorum.committed(followers::counted);
    if (index <= before || index > log.lastIndex() || log.term(index) != self.term) {
      return;
    }
    if (commitsHeld || endsOwnTerm(before, index)) {
      return;
    }
    log.commit(index);
    for (long at = before + 1; at <= index; at++) {
      uncommittedBytes -= log.entry(at).bytes();
    }
    unsettled = true;
  }

  /// Whether the entries behind `before` and up to `index` remove this member, while no member that
  /// can lead has them all. With witnesses, a quorum may contain no other member that can lead.
  /// This member then has to stay until one has caught up.
  private boolean endsOwnTerm(long before, long index) {
    for (long at = before + 1; at <= index; at++) {
      var entry = self.log.entry(at);
      if (takesOut(entry) && !followers.anyLeads(entry.configuration(), index)) {
        return true;
      }
    }
    return false;
  }

  private void lose(Progress peer, long nonce) {
    peer.lose(nonce, self.log.lastIndex() + 1);
    append(Entry.Kind.NO_OP, Bytes.EMPTY);
    handover.abandon(peer.member());
  }

  /// See [RaftNode#canQuiesce].
  boolean canQuiesce(LongPredicate lives) {
    var log = self.log;
    long last = log.lastIndex();
    return log.applied() == last
        && log.persisted() == last
        && !handover.wanted()
        && !confirmation.waiting()
        && membership.due() == null
        && followers.haveAll(last, lives);
  }
}
