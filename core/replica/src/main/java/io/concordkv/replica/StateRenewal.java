package io.concordkv.replica;

import io.concordkv.base.Check;
import io.concordkv.raft.Role;
import io.concordkv.raft.consensus.RaftNode;
import io.concordkv.replica.wire.StreamFrame;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Replaces a damaged state by that of a peer.
///
/// The log of this member is intact: it continues to accept and acknowledge entries and to vote.
/// Only application pauses, from the request to a peer until the new state is installed. Undamaged
/// parts are taken from the local state, so the transfer is small.
final class StateRenewal {
  /// A received state, whose sender still expects a response.
  record Arrived(long from, StreamFrame.End end, SnapshotSink sink) {}

  private final long self;
  private final RaftNode raft;
  private final EntryApplier applying;
  private final SnapshotStreams streams;
  private final long patienceTicks;

  /// Whether this member wants the state of a peer.
  private boolean active;

  /// Whether the application of entries is suspended for the renewal.
  private boolean holding;

  /// Whether this member started without a usable state, and so serves no reads.
  private boolean lacksState;

  /// A complete state that waits for its installation, or null.
  private @Nullable Arrived arrived;

  /// The ticks since a peer was last asked.
  private long waitTicks;

  /// Counts the requests, so that each goes to the next peer.
  private int nextPeer;

  StateRenewal(
      long self,
      RaftNode raft,
      EntryApplier applying,
      SnapshotStreams streams,
      long patienceTicks) {
    this.self = self;
    this.raft = raft;
    this.applying = applying;
    this.streams = streams;
    this.patienceTicks = patienceTicks;
  }

  boolean active() {
    return active;
  }

  /// Whether this member has no readable state.
  boolean lacksState() {
    return lacksState;
  }

  /// False if no other voter can have the state.
  boolean begin() {
    active = !peers().isEmpty();
    return active;
  }

  /// Begins the renewal of a member without any state. No entry is applied until a peer's state
  /// arrives.
  void beginWithoutState() {
    active = true;
    lacksState = true;
    holding = true;
    applying.hold();
  }

  private List<Long> peers() {
    var configuration = raft.status().configuration();
    return configuration.voters().stream()
        .filter(member -> member != self && configuration.mayLead(member))
        .toList();
  }

  /// Asks one peer after the other. A leader first transfers its leadership to one of them.
  void tick(Role role) {
    var peers = active ? peers() : List.<Long>of();
    if (arrived != null || peers.isEmpty() || streams.receiving()) {
      waitTicks = patienceTicks;
      return;
    }
    if (holding && role == Role.FOLLOWER && ++waitTicks < patienceTicks) {
      return;
    }
    waitTicks = 0;
    long peer = peers.get(nextPeer++ % peers.size());
    if (role == Role.LEADER) {
      raft.transferLeadership(peer);
    } else {
      holding = true;
      applying.hold();
      streams.ask(peer, needed());
    }
  }

  /// The index that a useful state must contain. A hold does not stop the running batch.
  private long needed() {
    return Math.max(applying.reach(), raft.status().first() - 1);
  }

  /// Takes a received state; false if it is too old, or if applied entries could still overtake it.
  boolean offer(Arrived state) {
    if (!active || !holding || arrived != null || index(state) < needed()) {
      return false;
    }
    arrived = state;
    raft.needs(index(state));
    return true;
  }

  /// The received state, as soon as all of its entries are known as committed here; null until
  /// then.
  @Nullable Arrived take() {
    var state = arrived;
    if (state == null || applying.busy() || index(state) > raft.status().hardState().committed()) {
      return null;
    }
    var last = state.end().mark().last();
    Check.that(
        raft.position(last.index()).equals(last),
        "the last applied entry of a peer (%d) is committed here",
        last.index(),
        0);
    arrived = null;
    return state;
  }

  /// The new state is installed.
  void done() {
    if (arrived != null) {
      arrived.sink().abandon();
      arrived = null;
    }
    active = false;
    holding = false;
    lacksState = false;
  }

  private static long index(Arrived state) {
    return state.end().mark().last().index();
  }
}
