package io.concordkv.replica;

import io.concordkv.base.env.Env;
import io.concordkv.raft.consensus.RaftNode;
import io.concordkv.replica.wire.QuiesceFrame;
import io.concordkv.transport.Transport;
import java.util.SortedSet;
import java.util.function.LongPredicate;

/// Whether a member of a group is quiesced, that is, does not tick. The leader decides for the
/// group as soon as every live member has all entries. A follower agrees if its own log matches.
///
/// Quiescence is no promise, and a quiesced member neither reads nor writes. Any event wakes it,
/// and it continues as if no time had passed.
final class Quiescence {
  private final ReplicaConfig config;
  private final Env env;
  private final RaftNode raft;
  private final LongPredicate lives;
  private final Transport transport;

  /// Whether this member neither ticks nor sends heartbeats.
  private boolean quiesced;

  /// The consecutive ticks in which the group had nothing to do.
  private int quietTicks;

  Quiescence(
      Env env, ReplicaConfig config, RaftNode raft, LongPredicate lives, Transport transport) {
    this.env = env;
    this.config = config;
    this.raft = raft;
    this.lives = lives;
    this.transport = transport;
  }

  boolean quiesced() {
    return quiesced;
  }

  boolean isEnabled() {
    return config.quiesceTicks() > 0;
  }

  void unquiesce() {
    if (quiesced) {
      env.reached("replica/woken");
    }
    quiesced = false;
    quietTicks = 0;
  }

  /// The part of this member in the first election after the start.
  ///
  /// A node may have thousands of groups that quiesce. One connected voter begins the election of
  /// each, so that they start without split votes and each node leads some of them. If it fails,
  /// the others campaign after their full timeout.
  FirstElection firstElection(SortedSet<Long> voters) {
    if (!isEnabled() || voters.isEmpty()) {
      return FirstElection.JOIN;
    }
    var first = voters.iterator();
    for (long before = config.group() % voters.size(); before > 0; before--) {
      first.next();
    }
    long chosen = first.next();
    if (chosen == config.raft().id()) {
      return FirstElection.BEGIN;
    }
    return transport.connected(chosen) ? FirstElection.LEAVE : FirstElection.JOIN;
  }

  enum FirstElection {
    /// This member campaigns before all others.
    BEGIN,
    /// All members campaign, each after a random time.
    JOIN,
    /// Another member campaigns.
    LEAVE
  }

  /// Whether a leader may quiesce or stay quiesced.
  boolean possible() {
    return isEnabled() && raft.canQuiesce(lives);
  }

  /// Counts ticks of a leader; `quiet`: without activity here. Returns whether the member is now
  /// quiesced.
  boolean tick(int count, boolean quiet) {
    quietTicks = quiet && possible() ? quietTicks + count : 0;
    if (quietTicks == 0 || quietTicks < config.quiesceTicks()) {
      return false;
    }
    quiesced = true;
    env.reached("replica/leader-asleep");
    var status = raft.status();
    var quiesce = new QuiesceFrame.Quiesce(status.hardState().term(), status.last().index());
    var frame = quiesce.encode(config.group());
    for (long member : status.configuration().members()) {
      if (member != config.raft().id()) {
        transport.send(member, frame);
      }
    }
    return true;
  }

  /// Handles the leader's request to quiesce. False if this member has work to do and must stay
  /// active.
  boolean told(long from, QuiesceFrame.Quiesce quiesce, boolean quiet) {
    boolean agrees = quiet && isEnabled() && raft.follows(from, quiesce.term(), quiesce.index());
    quiesced |= agrees;
    env.reached(agrees ? "replica/follower-asleep" : "replica/stays-awake");
    return agrees;
  }
}
