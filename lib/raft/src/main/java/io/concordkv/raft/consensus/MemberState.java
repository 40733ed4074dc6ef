package io.concordkv.raft.consensus;

import io.concordkv.raft.Configuration;
import io.concordkv.raft.Entry;
import io.concordkv.raft.HardState;
import io.concordkv.raft.RaftBacklog;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Role;
import io.concordkv.raft.SiteLayout;
import io.concordkv.raft.quorum.Quorum;
import java.util.SortedMap;

/// The state that all parts of a member share: identity, term, vote, leader and log.
final class MemberState {
  final RaftConfig config;
  final RaftLog log;
  final Outbox out = new Outbox();

  /// The applied configuration.
  Configuration configuration;

  /// The voters of `configuration`. Both change together.
  Quorum quorum;

  /// The current term. It never decreases.
  long term;

  /// The member that has this member's vote in `term`, or 0.
  long vote;

  /// The leader of `term`, or 0 if it is unknown.
  long leader;

  /// The role of this member in `term`.
  Role role = Role.FOLLOWER;

  /// The last time that the driver reported, and whether it did so since the last Ready.
  long nowNanos;

  /// Whether `nowNanos` is current. Only then may the lease confirm a read.
  boolean timeKnown;

  /// Entries up to this index are accepted even if [#full].
  long neededIndex;

  /// See [RaftNode#leaving].
  boolean leaving;

  /// See [RaftNode#holdAsSoleVoter].
  boolean held;

  /// See [RaftNode#stalled].
  int stalledTicks;

  /// The members in other datacenters, and the preferred leaders.
  SiteLayout sites = SiteLayout.NONE;

  MemberState(RaftConfig config, RaftLog log, Configuration configuration, HardState hardState) {
    this.config = config;
    this.log = log;
    this.configuration = configuration;
    this.quorum = new Quorum(configuration.voters(), configuration.outgoing());
    // The first log is created without a hard state, so it may be ahead of the stored term.
    this.term = Math.max(hardState.term(), log.last().term());
    this.vote = term == hardState.term() ? hardState.vote() : 0;
  }

  long id() {
    return config.id();
  }

  RaftStatus status(boolean suspect, SortedMap<Long, RaftStatus.Follower> followers) {
    return new RaftStatus(
        id(),
        role,
        leader,
        new HardState(term, vote, log.committed()),
        log.startIndex() + 1,
        log.last(),
        log.applied(),
        suspect,
        configuration,
        followers);
  }

  void reconfigure(Configuration next) {
    configuration = next;
    quorum = new Quorum(next.voters(), next.outgoing());
  }

  /// Whether the bytes that wait to be applied reached their limit, so that no more entries are
  /// accepted.
  boolean full() {
    return log.waitingBytes() >= config.maxWaitingBytes() && log.committed() >= neededIndex;
  }

  /// The backlog of a member that does not lead.
  RaftBacklog backlog() {
    return new RaftBacklog(0, 0, 0, log.waitingBytes(), neededIndex);
  }

  /// Whether this member stores no commands.
  boolean isWitness() {
    return configuration.witnesses().contains(id());
  }

  /// Whether the log holds a CONFIGURATION entry that is not applied yet.
  boolean changePending() {
    for (long index = log.applied() + 1; index <= log.lastIndex(); index++) {
      if (log.entry(index).kind() == Entry.Kind.CONFIGURATION) {
        return true;
      }
    }
    return false;
  }

  /// Whether a committed CONFIGURATION entry that changes the members waits to be applied. A member
  /// must not campaign under the older configuration in the meantime.
  boolean awaitsConfiguration() {
    for (long index = log.applied() + 1; index <= log.committed(); index++) {
      var entry = log.entry(index);
      if (entry.kind() == Entry.Kind.CONFIGURATION
          && !entry.configuration().equals(configuration)) {
        return true;
      }
    }
    return false;
  }
}
