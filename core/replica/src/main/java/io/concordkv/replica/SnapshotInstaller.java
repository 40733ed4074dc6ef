package io.concordkv.replica;

import io.concordkv.base.InvariantError;
import io.concordkv.base.env.Env;
import io.concordkv.raft.Ready;
import io.concordkv.raft.Role;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.raft.consensus.RaftNode;
import io.concordkv.replica.StateRenewal.Arrived;
import io.concordkv.replica.wire.StreamFrame;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import org.jspecify.annotations.Nullable;

/// Replaces the state of this member by that of another one: if the leader's log no longer has the
/// needed entries, or if a part of the local state is damaged.
final class SnapshotInstaller implements SnapshotStreams.Owner {
  private final Replica replica;
  private final Env env;
  private final ReplicaConfig config;
  private final Transport transport;
  private final RaftNode raft;
  private final EntryApplier applying;
  private final GroupLogTrimmer trimming;
  private final ReadIndexRequests reads;
  private final SnapshotStreams streams;
  private final StateRenewal renewal;

  /// Whether the state machine is being replaced.
  private boolean underWay;

  /// A complete state that waits until Raft asks for its installation, or null.
  private @Nullable Arrived arrived;

  SnapshotInstaller(
      Replica replica,
      Env env,
      ReplicaConfig config,
      Transport transport,
      StateMachine machine,
      SendBudget budget,
      RaftNode raft,
      EntryApplier applying,
      GroupLogTrimmer trimming,
      ReadIndexRequests reads) {
    this.replica = replica;
    this.env = env;
    this.config = config;
    this.transport = transport;
    this.raft = raft;
    this.applying = applying;
    this.trimming = trimming;
    this.reads = reads;
    long patience = config.raft().electionTicks();
    var random = env.random("replica/streams/" + Long.toHexString(config.group()));
    streams = new SnapshotStreams(env, machine, budget, random, patience, this);
    renewal = new StateRenewal(config.raft().id(), raft, applying, streams, patience);
  }

  /// Whether a replacement is in progress.
  boolean underWay() {
    return underWay;
  }

  /// Whether no state is being sent, received or requested.
  boolean idle() {
    return !underWay && !renewal.active() && streams.idle();
  }

  SnapshotStreams streams() {
    return streams;
  }

  StateRenewal renewal() {
    return renewal;
  }

  void receive(long from, Frame frame) {
    if (!underWay) {
      streams.receive(from, StreamFrame.decode(frame));
    }
  }

  void tick(Role role) {
    streams.tick();
    renewal.tick(role);
  }

  /// Installs the state of `mark`, as Raft requests.
  void install(Ready ready, SnapshotMark mark) {
    underWay = true;
    applying.pause(() -> {
      var taken = arrived;
      if (taken == null || !taken.end().mark().equals(mark)) {
        throw new InvariantError("Raft installs the snapshot that arrived");
      }
      arrived = null;
      taken.sink().install(mark, () -> installed(ready, mark, taken));
    });
  }

  private void installed(Ready ready, SnapshotMark mark, Arrived taken) {
    if (replica.closed()) {
      return;
    }
    trimming.restart(mark);
    renewal.done();
    applying.resume(mark);
    replica.persist(ready);
    underWay = false;
    env.reached("replica/snapshot-installed");
    reads.applied(mark.last().index());
    streams.answer(taken, StreamFrame.State.INSTALLED);
    replica.wake();
  }

  /// Installs the requested state as soon as possible.
  void renew() {
    var taken = underWay || replica.closed() ? null : renewal.take();
    if (taken == null) {
      return;
    }
    underWay = true;
    var mark = taken.end().mark();
    taken
        .sink()
        .install(
            mark,
            () -> {
              if (!replica.closed()) {
                trimming.replaced(mark.last().index());
                renewal.done();
                underWay = false;
                applying.renewed(mark);
                streams.answer(taken, StreamFrame.State.INSTALLED);
                replica.wake();
              }
            });
  }

  @Override
  public void send(long to, StreamFrame frame) {
    transport.send(to, frame.encode(config.group()));
  }

  @Override
  public boolean mayServe() {
    return !renewal.active();
  }

  @Override
  public boolean connected(long member) {
    return transport.connected(member);
  }

  @Override
  public void delivered(long follower, boolean delivered) {
    raft.reportSnapshot(follower, delivered);
    replica.wake();
  }

  @Override
  public void arrived(long from, StreamFrame.End end, SnapshotSink sink) {
    if (replica.closed() || underWay) {
      sink.abandon();
      return;
    }
    var stream = new Arrived(from, end, sink);
    if (end.stream().isRequested()) {
      if (!renewal.offer(stream)) {
        sink.abandon();
        streams.answer(stream, StreamFrame.State.FAILED);
      }
      replica.wake();
      return;
    }
    arrived = stream;
    replica.iterate();
    raft.step(StreamFrame.message(from, config.raft().id(), end));
    replica.iterate();
    if (arrived != null && !underWay) {
      // No longer needed, or from an old term.
      arrived = null;
      sink.abandon();
      streams.answer(stream, StreamFrame.State.INSTALLED);
      env.reached("replica/snapshot-not-needed");
    }
    replica.wake();
  }
}
