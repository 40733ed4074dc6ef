package io.concordkv.sim.net;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.env.Timer;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.peer.Accepted;
import io.concordkv.transport.peer.Handshake;
import io.concordkv.transport.peer.Line;
import io.concordkv.transport.peer.PeerConfig;
import io.concordkv.transport.peer.PeerHost;
import io.concordkv.transport.peer.PeerTransport;
import io.concordkv.transport.peer.Roster;
import io.concordkv.transport.peer.Wire;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Runs the production [PeerTransport] of each node on simulated names, addresses and connections.
///
/// A connection has no delay and loses nothing. It only decides whether a frame leaves; the frame
/// then meets the faults of the [SimNetwork].
final class SimConnections {
  /// Decides the fate of the packets from one node to an interface of another.
  interface Firewall {
    /// Returns the fault that blocks them, or null if they pass.
    NetworkFault.@Nullable Undialable blocking(long from, long to, int toInterface);
  }

  private final Simulation simulation;
  private final Duration timeout;
  private final Firewall firewall;
  private final LinkSet cut;
  private final TreeMap<Long, PeerProcess> processes = new TreeMap<>();

  /// The number of times that each machine has got new addresses.
  private final TreeMap<Long, Integer> moves = new TreeMap<>();

  private final List<SimConnection> open = new ArrayList<>();
  private int lives;

  /// @param timeout limit of a dial, and of the life of a connection that carries nothing
  /// @param cut the links on which a dial gets no response
  SimConnections(Simulation simulation, Duration timeout, Firewall firewall, LinkSet cut) {
    this.simulation = simulation;
    this.timeout = timeout;
    this.firewall = firewall;
    this.cut = cut;
    probe();
  }

  /// Opens the transport of `node` for the life of `env`.
  ///
  /// @param receiver gets the frames that the transport has accepted, on the world's loop
  PeerTransport open(SimEnv env, long node, Receiver receiver) {
    var name = SimAddress.names(node).getFirst();
    var usual = PeerConfig.of(node, 1, 1, "", List.of(name), simulation.random("dials"), _ -> {});
    var config =
        new PeerConfig(
            node,
            usual.cluster(),
            usual.directoryId(),
            name.getHostString() + ":" + name.getPort(),
            usual.listen(),
            usual.peers(),
            usual.maxFrameBytes(),
            usual.queueFrames(),
            usual.queueBytes(),
            timeout.dividedBy(60),
            timeout.multipliedBy(2).dividedBy(3),
            timeout,
            simulation.random("dials/" + lives++),
            usual.problems());
    var process = new PeerProcess(env, node);
    processes.put(node, process);
    var transport =
        PeerTransport.open(simulation.world(), config, process, process, FileBudget.unlimited());
    transport.onFrame(receiver);
    return transport;
  }

  /// The roster of a node that knows `members`, and refuses `removed`.
  static Roster roster(List<Long> members, List<Long> removed) {
    var first = new TreeMap<Long, InetSocketAddress>();
    var further = new TreeMap<Long, List<InetSocketAddress>>();
    for (long member : members) {
      var names = SimAddress.names(member);
      first.put(member, names.getFirst());
      further.put(member, names.subList(1, names.size()));
    }
    var page = Roster.Page.withoutProbes(1, "[]");
    return new Roster(first, new TreeMap<>(), new TreeSet<>(removed), page, further);
  }

  /// Gives `node` new addresses, which its names have at once. Its connections die without a reset.
  void move(long node) {
    moves.merge(node, 1, Integer::sum);
  }

  /// Closes the connections of `node`, as its machine does when the process ends.
  void hangUp(long node) {
    List.copyOf(open).stream().filter(each -> each.joins(node)).forEach(each -> each.end(true));
  }

  /// Ends the dead connections, as the keep-alive probes of TCP do.
  private void probe() {
    List.copyOf(open).stream().filter(each -> !each.works()).forEach(each -> each.end(false));
    open.removeIf(SimConnection::hasEnded);
    simulation.world().after(timeout, this::probe);
  }

  private int moves(long node) {
    return moves.getOrDefault(node, 0);
  }

  /// The thread and the sockets of one process. Its tasks end with the process.
  private final class PeerProcess implements PeerHost, Wire {
    private final SimEnv env;
    private final long node;
    private @Nullable Accepted accepted;

    PeerProcess(SimEnv env, long node) {
      this.env = env;
      this.node = node;
    }

    boolean runs() {
      return env.alive() && accepted != null;
    }

    @Override
    public void post(Runnable task) {
      var _ = after(Duration.ZERO, task);
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
      return simulation
          .world()
          .after(
              delay,
              () -> {
                if (runs()) {
                  task.run();
                }
              });
    }

    @Override
    public void await(Runnable task) {
      task.run();
    }

    @Override
    public void resolve(
        InetSocketAddress name, Consumer<List<InetSocketAddress>> found, Consumer<String> failed) {
      long owner = SimAddress.owner(name);
      var interfaces = SimAddress.interfaces(name);
      var all = interfaces.mapToObj(i -> new SimAddress(owner, moves(owner), i).socket()).toList();
      post(() -> found.accept(all));
    }

    @Override
    public InetSocketAddress listen(InetSocketAddress address, Accepted accepted) {
      this.accepted = accepted;
      return address;
    }

    @Override
    public Line dial(InetSocketAddress socket, Handshake.Hello hello, Line.Events events) {
      var to = SimAddress.of(socket);
      var target = processes.get(to.node());
      int ownMoves = moves(node);
      var connection =
          new SimConnection(
              hello,
              events,
              this,
              target == null ? this : target,
              () ->
                  runs()
                      && target != null
                      && target.runs()
                      && ownMoves == moves(node)
                      && to.moves() == moves(to.node())
                      && firewall.blocking(node, to.node(), to.number()) == null);
      var blocking = firewall.blocking(node, to.node(), to.number());
      boolean silent =
          cut.covers(node, to.node())
              || to.moves() != moves(to.node())
              || (blocking != null && blocking.silent());
      if (!silent && connection.works() && target != null && target.accepted != null) {
        open.add(connection);
        connection.connect(target.accepted);
      } else if (!silent) {
        connection.end(false);
      }
      return connection.dialed();
    }

    @Override
    public void close() {
      accepted = null;
    }
  }
}
