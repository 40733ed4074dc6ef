package io.concordkv.sim.net;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.replica.ReplicaHost;
import io.concordkv.replica.wire.HeartbeatBatchCodec;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.SimLoop;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.Frame;
import io.concordkv.transport.FrameCodec;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.Transport;
import io.concordkv.transport.peer.PeerTransport;
import io.concordkv.transport.peer.Roster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongBinaryOperator;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// All links between all nodes. The sender encodes a frame and the receiver decodes it. The
/// receiver must detect a damaged frame, which is dropped.
///
/// Only frames of replication are ever delivered twice. [Transport] promises delivery at most once,
/// and all other messages between nodes rely on this. For example, a follower forwards a write to
/// the leader. The leader would apply a repeated frame as a second write, which a real connection
/// never causes.
public final class SimNetwork {
  /// Maximum delay of most repeated frames: long enough to reach another term.
  private static final long MAX_ECHO_MICROS = 5_000_000;

  /// Maximum delay of the few late repetitions. By then the receiver has forgotten the request.
  private static final long MAX_LATE_ECHO_MICROS = 180_000_000;

  private static final int LATE_ECHO_ONE_IN = 20;

  private final SimLoop world;
  private final Simulation simulation;
  private final FrameObserver wiretap;
  private final TreeMap<Long, Port> ports = new TreeMap<>();
  private final TreeMap<Long, TreeMap<Long, LinkDirection>> wires = new TreeMap<>();
  private final List<NetworkFault> troubles = new ArrayList<>();
  private final RepeatedFrames echoes = new RepeatedFrames();
  private LongBinaryOperator distanceMicros = (_, _) -> 0;
  private @Nullable SimConnections connections;

  public SimNetwork(Simulation simulation, FrameObserver wiretap) {
    this.simulation = simulation;
    this.wiretap = wiretap;
    world = simulation.world();
  }

  /// Returns the transport of `node` for one life of its process.
  public Transport attach(SimEnv env, long node) {
    var port = new Port(env, node);
    ports.put(node, port);
    port.openConnections();
    return port;
  }

  /// Tells the transport of `node` its peers, and the removed members that it refuses.
  public void members(long node, List<Long> members, List<Long> removed) {
    Objects.requireNonNull(ports.get(node)).know(SimConnections.roster(members, removed));
  }

  /// From now on, a frame needs a connection of the production transport. The nodes connect within
  /// the current instant. Further calls do nothing.
  public void useConnections(Duration electionTimeout) {
    if (connections == null) {
      // Short enough that a node tries all addresses of a peer before a lease ends.
      var timeout = electionTimeout.dividedBy(2);
      connections =
          new SimConnections(simulation, timeout, this::blocking, (a, b) -> !connects(a, b));
      ports.values().forEach(Port::openConnections);
      tellCuts();
    }
  }

  /// Gives `node` new addresses, which its names have at once. Its connections die without a reset.
  /// Only after [#useConnections].
  public void move(long node) {
    Objects.requireNonNull(connections).move(node);
  }

  private NetworkFault.@Nullable Undialable blocking(long from, long to, int toInterface) {
    for (var trouble : troubles) {
      if (trouble instanceof NetworkFault.Undialable fault && fault.blocks(from, to, toInterface)) {
        return fault;
      }
    }
    return null;
  }

  /// Sets a lasting delay from each node to each other one, which no healing ends.
  public void distances(LongBinaryOperator micros) {
    distanceMicros = micros;
  }

  public void add(NetworkFault trouble) {
    troubles.add(trouble);
    tellCuts();
  }

  /// Ends `trouble`. Has no effect if it is over already.
  public void remove(NetworkFault trouble) {
    boolean _ = troubles.remove(trouble);
    tellCuts();
    if (trouble instanceof NetworkFault.Clog) {
      unclog();
    }
  }

  /// Ends all troubles, so that every link works normally.
  public void heal() {
    troubles.clear();
    tellCuts();
    unclog();
  }

  /// Whether both nodes can reach each other.
  public boolean connects(long one, long other) {
    return !cut(one, other) && !cut(other, one);
  }

  private void tellCuts() {
    int cuts = (int) troubles.stream().filter(NetworkFault.Cut.class::isInstance).count();
    // A node may notice the loss of a connection at any time, as that of a link.
    wiretap.cuts(connections == null ? cuts : cuts + 1);
  }

  /// Breaks the connections of `route`. Frames in transit are lost, and only a part of the last
  /// frame arrives.
  public void reset(LinkSet route) {
    for (var of : wires.values()) {
      for (var wire : of.values()) {
        if (route.covers(wire.from, wire.to)) {
          wire.connection++;
          wire.lastArrival = 0;
          int whole = wire.lastSent.length();
          if (whole > 0) {
            var part = Arrays.copyOf(wire.lastSent.toArray(), wire.chance.nextInt(whole));
            deliver(wire, Bytes.wrap(part), true);
          }
          tell(wire.from, wire.to);
        }
      }
    }
  }

  /// Closes all connections of `node`, as its machine does when the process ends.
  public void hangUp(long node) {
    if (connections != null) {
      connections.hangUp(node);
    }
    for (long other : ports.keySet()) {
      if (other != node) {
        tell(node, other);
      }
    }
  }

  /// Reports to `to` that its connection from `from` is closed, unless the link is cut.
  private void tell(long from, long to) {
    var wire = wire(from, to);
    world.after(
        Duration.ofNanos(micros(wire, NetworkQuality.FAIR) * 1000),
        () -> {
          var port = ports.get(to);
          if (port != null && !cut(from, to)) {
            wiretap.disconnected(to);
            port.disconnected(from);
          }
        });
  }

  private void unclog() {
    for (var of : wires.values()) {
      for (var wire : of.values()) {
        for (var encoded : wire.release()) {
          carry(wire, encoded, true, false, micros(wire, NetworkQuality.FAIR));
        }
      }
    }
  }

  private LinkDirection wire(long from, long to) {
    return wires
        .computeIfAbsent(from, _ -> new TreeMap<>())
        .computeIfAbsent(
            to, _ -> new LinkDirection(from, to, simulation.random("network/" + from + "/" + to)));
  }

  /// Sends a frame. The heartbeats of several groups in one bundle are observed, and may be lost,
  /// individually.
  private void send(long from, long to, Frame frame) {
    if (frame.kind() == HeartbeatBatchCodec.BUNDLE) {
      var frames = new ArrayList<Frame>(HeartbeatBatchCodec.decode(frame));
      frames.forEach(each -> wiretap.sent(from, to, each));
      if (frames.removeIf(each -> unheard(from, to, each))) {
        leave(from, to, HeartbeatBatchCodec.encode(frames));
        return;
      }
    } else {
      wiretap.sent(from, to, frame);
    }
    if (!unheard(from, to, frame)) {
      leave(from, to, frame);
    }
  }

  private void leave(long from, long to, Frame frame) {
    var peers = Objects.requireNonNull(ports.get(from)).peers;
    if (peers == null) {
      pass(from, to, frame);
    } else {
      peers.send(to, frame);
    }
  }

  private boolean unheard(long from, long to, Frame frame) {
    return troubles.stream()
        .filter(trouble -> trouble.route().covers(from, to))
        .anyMatch(trouble ->
            trouble instanceof NetworkFault.Deaf(_, var kinds) && kinds.contains(frame.kind()));
  }

  private void pass(long from, long to, Frame frame) {
    var wire = wire(from, to);
    var weather = NetworkQuality.FAIR;
    long bytesPerSecond = Long.MAX_VALUE;
    boolean clogged = false;
    boolean echoed = false;
    int lateMicros = 0;
    for (var trouble : troubles) {
      if (!trouble.route().covers(from, to)) {
        continue;
      }
      switch (trouble) {
        case NetworkFault.Cut _ -> {
          return;
        }
        case NetworkFault.Deaf _, NetworkFault.Undialable _ -> {
          // Their frames are already lost.
        }
        case NetworkFault.Foul(_, var foul) -> weather = foul;
        case NetworkFault.Late late when late.delays(frame.kind()) -> lateMicros = late.maxMicros();
        case NetworkFault.Late _ -> {
          // Frames of this kind are not delayed.
        }
        case NetworkFault.Clog _ -> clogged = true;
        case NetworkFault.Echo _ -> echoed = true;
        case NetworkFault.Narrow(_, var limit) -> bytesPerSecond = Math.min(bytesPerSecond, limit);
      }
    }
    if (wire.strikes(weather.loss())) {
      return;
    }
    var encoded = FrameCodec.encode(frame);
    wire.lastSent = encoded;
    if (clogged) {
      wire.hold(encoded);
      return;
    }
    long micros = micros(wire, weather) + waiting(wire, encoded, bytesPerSecond);
    micros += lateMicros == 0 ? 0 : wire.chance.nextInt(lateMicros);
    micros += distanceMicros.applyAsLong(from, to);
    boolean inOrder = !weather.reordered() && lateMicros == 0;
    if (frame.kind() < ReplicaHost.FIRST_NODE_KIND) {
      echo(wire, frame, encoded, echoed ? micros : 0);
    }
    boolean damaged = wire.strikes(weather.damage());
    carry(wire, damaged ? damaged(wire, encoded) : encoded, inOrder, damaged, micros);
    if (frame.kind() < ReplicaHost.FIRST_NODE_KIND && wire.strikes(weather.duplication())) {
      boolean late = wire.chance.nextInt(LATE_ECHO_ONE_IN) == 0;
      long echo = wire.chance.nextLong(late ? MAX_LATE_ECHO_MICROS : MAX_ECHO_MICROS);
      carry(wire, encoded, false, false, echo);
    }
  }

  /// Records `frame`, which will arrive in `micros`. Unless `micros` is 0, an earlier frame like it
  /// arrives just before.
  private void echo(LinkDirection wire, Frame frame, Bytes encoded, long micros) {
    var past = echoes.next(wire.from, wire.to, frame, encoded, wire.chance);
    if (past != null && micros > 0 && !past.encoded().equals(encoded)) {
      carry(wire(past.from(), wire.to), past.encoded(), false, false, micros - 1);
    }
  }

  /// Returns how many microseconds a frame waits on a link with limited bandwidth.
  private long waiting(LinkDirection wire, Bytes encoded, long bytesPerSecond) {
    if (bytesPerSecond == Long.MAX_VALUE) {
      return 0;
    }
    long nanos = encoded.length() * 1_000_000_000L / bytesPerSecond;
    wire.busyUntil = Math.max(wire.busyUntil, simulation.nanos()) + nanos;
    return (wire.busyUntil - simulation.nanos()) / 1000;
  }

  private static long micros(LinkDirection wire, NetworkQuality weather) {
    long micros = wire.chance.nextInt(weather.minMicros(), weather.maxMicros() + 1);
    return wire.strikes(weather.slow())
        ? micros + wire.chance.nextInt(weather.slowMicros())
        : micros;
  }

  private static Bytes damaged(LinkDirection wire, Bytes encoded) {
    var array = encoded.toArray();
    array[wire.chance.nextInt(array.length)] ^= (byte) (1 << wire.chance.nextInt(8));
    return Bytes.wrap(array);
  }

  private void carry(
      LinkDirection wire, Bytes encoded, boolean inOrder, boolean damaged, long micros) {
    long arrival = simulation.nanos() + micros * 1000;
    if (inOrder) {
      arrival = Math.max(arrival, wire.lastArrival);
      wire.lastArrival = arrival;
    }
    int connection = wire.connection;
    world.after(
        Duration.ofNanos(arrival - simulation.nanos()),
        () -> {
          if (connection == wire.connection && !cut(wire.from, wire.to)) {
            deliver(wire, encoded, damaged);
          }
        });
  }

  private void deliver(LinkDirection wire, Bytes encoded, boolean damaged) {
    var port = ports.get(wire.to);
    if (port == null) {
      return;
    }
    try {
      var frame = FrameCodec.decode(encoded);
      Violation.unless(!damaged, "frame-checksum", "a damaged frame is taken for a whole one");
      port.deliver(wire.from, frame);
    } catch (CorruptionError noticed) {
      Violation.unless(damaged, "frame-checksum", "a whole frame is taken for a damaged one");
      simulation.note(encoded.length());
    }
  }

  private boolean cut(long from, long to) {
    for (var trouble : troubles) {
      if (trouble instanceof NetworkFault.Cut(var route) && route.covers(from, to)) {
        return true;
      }
    }
    return false;
  }

  private final class Port implements Transport {
    private final SimEnv env;
    private final long node;
    private @Nullable Receiver receiver;
    private LongConsumer onDisconnect = _ -> {};
    private Roster roster = SimConnections.roster(List.of(), List.of());
    private @Nullable PeerTransport peers;

    Port(SimEnv env, long node) {
      this.env = env;
      this.node = node;
    }

    void openConnections() {
      if (connections != null && env.alive()) {
        peers = connections.open(env, node, (from, frame) -> pass(from, node, frame));
        peers.roster(roster);
      }
    }

    void know(Roster latest) {
      if (peers != null && !latest.equals(roster)) {
        peers.roster(latest);
      }
      roster = latest;
    }

    @Override
    public void send(long toNode, Frame frame) {
      SimNetwork.this.send(node, toNode, frame);
    }

    @Override
    public void onFrame(Receiver receiver) {
      this.receiver = receiver;
    }

    @Override
    public void onDisconnect(LongConsumer listener) {
      onDisconnect = listener;
    }

    void disconnected(long from) {
      if (env.alive()) {
        env.loop().post(() -> onDisconnect.accept(from));
      }
    }

    @Override
    public boolean connected(long toNode) {
      return !cut(node, toNode) && (peers == null || peers.connected(toNode));
    }

    void deliver(long from, Frame frame) {
      var target = receiver;
      if (env.alive() && target != null) {
        env.loop().post(() -> target.receive(from, frame));
      }
    }

    @Override
    public void close() {
      receiver = null;
      if (peers != null) {
        peers.close();
      }
    }
  }
}
