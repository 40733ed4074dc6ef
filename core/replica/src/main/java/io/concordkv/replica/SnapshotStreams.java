package io.concordkv.replica;

import io.concordkv.base.env.Env;
import io.concordkv.base.metrics.Measure;
import io.concordkv.raft.Message;
import io.concordkv.replica.wire.StreamFrame;
import io.concordkv.replica.wire.StreamFrame.State;
import io.concordkv.replica.wire.StreamFrame.StreamId;
import java.util.ArrayList;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The snapshot streams of a group: at most one to each member, and one from another member.
///
/// Streams of leaders are ordered by term and by the leader's sequence number. Only frames of the
/// newest stream are accepted, so delayed parts of older ones never mix in. A member that needs a
/// state for repair requests it from any other member, and chooses the id of the stream.
final class SnapshotStreams {
  private static final int MAX_SILENCES = 60;
  private static final int MAX_FAULTLESS_CHUNKS = 20;

  /// The functions that streams need from their replica.
  interface Owner {
    void send(long to, StreamFrame frame);

    /// Whether the local state can be sent to other members.
    boolean mayServe();

    /// Whether there is a connection to `member`.
    boolean connected(long member);

    void delivered(long follower, boolean delivered);

    /// A snapshot is complete. The new owner of `sink` must finally respond to the sender.
    void arrived(long from, StreamFrame.End end, SnapshotSink sink);
  }

  private record Outgoing(OutgoingSnapshot stream, boolean requested) {}

  private record Asked(long member, StreamId id) {}

  private final Env env;
  private final StateMachine machine;
  private final SendBudget budget;
  private final RandomGenerator random;
  private final long patienceTicks;
  private final Owner owner;
  private final TreeMap<Long, Outgoing> outgoing = new TreeMap<>();

  /// The stream that this member is receiving, or null.
  private @Nullable IncomingSnapshot incoming;

  /// The time at which that stream started.
  private long incomingNanos;

  /// The chunk at which a test abandons the stream.
  private long givenUpAt = Long.MAX_VALUE;

  /// The id of the newest incoming stream. Frames of older ones are outdated.
  private StreamId newest = new StreamId(0, 0);

  /// The stream that this member has requested for a renewal, or null.
  private @Nullable Asked asked;

  /// The number of outgoing streams so far, for their ids.
  private long numbers;

  SnapshotStreams(
      Env env,
      StateMachine machine,
      SendBudget budget,
      RandomGenerator random,
      long patienceTicks,
      Owner owner) {
    this.env = env;
    this.machine = machine;
    this.budget = budget;
    this.random = random;
    this.patienceTicks = patienceTicks;
    this.owner = owner;
  }

  /// Whether no stream is active.
  boolean idle() {
    return outgoing.isEmpty() && incoming == null;
  }

  /// Starts a stream to a follower, as Raft requests. An active stream to it continues instead.
  void start(Message.InstallSnapshot message) {
    long follower = message.to();
    var now = outgoing.get(follower);
    if (now != null && !now.requested) {
      return;
    }
    if (now != null) {
      abandon(follower, now);
    }
    long applied = machine.applied().last().index();
    start(follower, new StreamId(message.term(), ++numbers), applied, false);
  }

  private void start(long member, StreamId id, long from, boolean requested) {
    long startNanos = env.clock().nanos();
    measure(Measure.SNAPSHOT_SENDING, member, 1);
    var stream =
        new OutgoingSnapshot(
            env,
            id,
            member,
            machine.snapshot(from, isWitness(member)),
            budget,
            patienceTicks,
            frame -> owner.send(member, frame),
            delivered -> {
              outgoing.remove(member);
              long nanos = env.clock().nanos() - startNanos;
              measure(delivered ? Measure.SNAPSHOT_SENT : Measure.SNAPSHOT_NOT_SENT, member, nanos);
              if (!requested) {
                owner.delivered(member, delivered);
              }
            });
    outgoing.put(member, new Outgoing(stream, requested));
    stream.start();
  }

  private void abandon(long member, Outgoing sent) {
    sent.stream.abandon();
    measure(Measure.SNAPSHOT_NOT_SENT, member, 1);
  }

  private void measure(Measure measure, long member, long value) {
    env.measure(measure, Long.toHexString(member), value);
  }

  private boolean isWitness(long member) {
    return machine.applied().configuration().witnesses().contains(member);
  }

  /// Requests the state of `member`, which must contain all entries up to `from`. A new request
  /// cancels the previous one.
  void ask(long member, long from) {
    var id = StreamId.requested(random.nextLong());
    asked = new Asked(member, id);
    owner.send(member, new StreamFrame.Request(id, from));
  }

  /// Reports the outcome to the sender of a state.
  void answer(StateRenewal.Arrived state, State outcome) {
    var end = state.end();
    owner.send(state.from(), new StreamFrame.Progress(end.stream(), end.chunks(), outcome));
  }

  /// Whether a state is being received.
  boolean receiving() {
    return incoming != null;
  }

  void receive(long from, StreamFrame frame) {
    switch (frame) {
      case StreamFrame.Progress progress -> {
        var sent = outgoing.get(from);
        if (sent != null && sent.stream.id().equals(progress.stream())) {
          sent.stream.progress(progress);
        } else {
          withoutStream(from, progress);
        }
      }
      case StreamFrame.Request(var id, var needed) -> {
        if (id.isRequested() && !outgoing.containsKey(from) && owner.mayServe()) {
          start(from, id, needed, true);
        }
      }
      case StreamFrame.Chunk chunk -> {
        var stream = incoming(from, chunk.stream(), chunk.sequence() == 0);
        if (stream != null && chunk.sequence() >= givenUpAt) {
          dropIncoming();
          fail(from, chunk.stream());
        } else if (stream != null) {
          stream.chunk(chunk);
        }
      }
      case StreamFrame.Offer offer -> {
        var stream = incoming(from, offer.stream(), offer.sequence() == 0);
        if (stream != null) {
          stream.offer(offer);
        }
      }
      case StreamFrame.End end -> {
        var stream = incoming(from, end.stream(), end.chunks() == 0);
        if (stream != null) {
          stream.end(end);
        }
      }
    }
  }

  /// Tells a receiver that waits for parts of an ended stream, so that it requests another one.
  private void withoutStream(long from, StreamFrame.Progress progress) {
    switch (progress.state()) {
      case GOING_ON, WANTED -> fail(from, progress.stream());
      case FAILED -> {
        if (incoming != null && incoming.is(from, progress.stream())) {
          dropIncoming();
        }
      }
      case INSTALLED -> {
        // Ends the stream here, too.
      }
    }
  }

  void tick() {
    new ArrayList<>(outgoing.values()).forEach(sent -> sent.stream.tick());
    long silentTicks = incoming == null ? 0 : incoming.tick();
    if (silentTicks > MAX_SILENCES * patienceTicks) {
      dropIncoming();
    } else if (incoming != null && silentTicks % patienceTicks == 0) {
      if (incoming.isRequested() && !owner.connected(incoming.from())) {
        // The state was installed from another member.
        dropIncoming();
      } else {
        incoming.remind();
      }
    }
  }

  /// This member no longer leads.
  void stopSending() {
    var left = new ArrayList<Long>();
    outgoing.forEach((member, sent) -> {
      if (!sent.requested) {
        abandon(member, sent);
        left.add(member);
      }
    });
    left.forEach(outgoing::remove);
  }

  void close() {
    outgoing.forEach(this::abandon);
    outgoing.clear();
    dropIncoming();
  }

  /// The stream of a frame; null if the frame is to be ignored.
  private @Nullable IncomingSnapshot incoming(long from, StreamId id, boolean first) {
    if (incoming != null && incoming.is(from, id)) {
      return incoming;
    }
    if (id.isRequested()) {
      return requested(from, id, first);
    }
    int age = id.compareTo(newest);
    if (age < 0) {
      env.reached("snapshot/old-stream");
      return null;
    }
    if (age == 0 || !first) {
      if (!first) {
        // The beginning of the stream was lost, or this member has restarted since.
        env.reached("snapshot/without-beginning");
        fail(from, id);
      }
      return null;
    }
    newest = id;
    return begin(from, id);
  }

  /// Streams from the leader take precedence: they replace missing entries of its log.
  private @Nullable IncomingSnapshot requested(long from, StreamId id, boolean first) {
    boolean expected = asked != null && asked.equals(new Asked(from, id));
    if (expected && !first && incoming == null) {
      // The beginning is late or lost. The sender repeats it.
      return null;
    }
    if (!expected || incoming != null) {
      fail(from, id);
      return null;
    }
    asked = null;
    return begin(from, id);
  }

  private IncomingSnapshot begin(long from, StreamId id) {
    dropIncoming();
    givenUpAt =
        env.fault("snapshot/given-up")
            ? env.random("snapshot/given-up").nextInt(MAX_FAULTLESS_CHUNKS)
            : Long.MAX_VALUE;
    var stream =
        new IncomingSnapshot(
            env,
            from,
            id,
            machine.restore(),
            frame -> owner.send(from, frame),
            end -> arrived(from, end));
    incoming = stream;
    incomingNanos = env.clock().nanos();
    measure(Measure.SNAPSHOT_RECEIVING, from, 1);
    return stream;
  }

  private void arrived(long from, StreamFrame.End end) {
    var stream = incoming;
    if (stream != null && stream.is(from, end.stream())) {
      incoming = null;
      measure(Measure.SNAPSHOT_RECEIVED, from, env.clock().nanos() - incomingNanos);
      owner.arrived(from, end, stream.takeSink());
    }
  }

  private void fail(long from, StreamId id) {
    owner.send(from, new StreamFrame.Progress(id, 0, State.FAILED));
  }

  private void dropIncoming() {
    if (incoming != null) {
      incoming.abandon();
      measure(Measure.SNAPSHOT_NOT_RECEIVED, incoming.from(), 1);
      incoming = null;
    }
  }
}
