package io.concordkv.sim.cluster;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileException;
import io.concordkv.node.MemberDialer;
import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.table.Member;
import io.concordkv.raft.Role;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.net.LinkSet;
import io.concordkv.sim.net.SimNetwork;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.OtherProgram;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The nodes of a simulated cluster.
public final class SimCluster {
  /// Interval at which a machine without a node searches for its cluster. Removed nodes that still
  /// run are also checked at this interval.
  private static final Duration SEEK = Duration.ofMillis(100);

  private static final int MAX_NODES = 14;

  private final Simulation simulation;
  private final SwarmConfig swarm;
  private final SimNetwork network;
  private final List<SimNode> nodes;
  private final ModelReplay replay;
  private final HashMap<String, SimNode> byName = new HashMap<>();
  private final TreeMap<String, List<String>> members = new TreeMap<>();
  private final List<Consumer<SimNode>> opened = new ArrayList<>();

  /// @param replay source of the committed configuration, which lists the members
  public SimCluster(
      Simulation simulation, SwarmConfig swarm, SimNetwork network, ModelReplay replay) {
    this.replay = replay;
    this.simulation = simulation;
    this.swarm = swarm;
    this.network = network;
    if (swarm.has(SwarmToggle.DIALS)) {
      network.useConnections(swarm.config().electionTimeout());
    }
    nodes = new ArrayList<>();
    for (int i = 0; i < swarm.nodes(); i++) {
      nodes.add(machine("n" + i, true));
    }
    nodes.forEach(node -> byName.put(node.name, node));
    nodes.forEach(node -> members.put(node.name, List.of(url(node))));
    expel();
  }

  private SimNode machine(String name, boolean founder) {
    simulation.clock(name).drift(swarm.clockRate(simulation.random("clocks/" + name)));
    return new SimNode(name, founder);
  }

  /// Time after the response to a leader's heartbeat in which a member votes for no other node. The
  /// unit is nanoseconds of simulated time. One tick is subtracted, because the first tick may come
  /// at once.
  public long promiseNanos(SimNode node) {
    var config = swarm.config();
    return simulation
        .clock(node.name)
        .worldNanos(config.tick().multipliedBy(config.electionTicks() - 1L));
  }

  private static String url(SimNode node) {
    return "http://" + node.name + ":2380";
  }

  public List<SimNode> nodes() {
    return Collections.unmodifiableList(nodes);
  }

  /// Members in the last committed configuration; all nodes if no configuration is committed yet.
  public List<SimNode> members() {
    var configuration = replay.size() == 0 ? null : replay.step(replay.size()).configuration();
    return configuration == null
        ? nodes()
        : nodes.stream().filter(node -> configuration.members().contains(node.id)).toList();
  }

  /// Adds a machine with an empty disk. It starts a node as soon as a running node lists it as a
  /// member. At the limit of [#MAX_NODES] machines, an existing machine that still waits is used
  /// instead.
  ///
  /// @return the peer URL of the machine; null if no machine is available
  public @Nullable String enlist() {
    if (nodes.size() >= MAX_NODES) {
      return nodes.stream()
          .filter(each -> !each.founder && each.joins == null)
          .findFirst()
          .map(SimCluster::url)
          .orElse(null);
    }
    var node = machine("n" + nodes.size(), false);
    nodes.add(node);
    byName.put(node.name, node);
    seek(node);
    return url(node);
  }

  private void seek(SimNode node) {
    simulation
        .world()
        .after(
            SEEK,
            () -> {
              for (var other : up()) {
                var asked = other.up();
                if (asked != null && node.joins == null) {
                  join(node, asked, asked.defaultShard().stateMachine().members());
                }
              }
              if (node.joins == null) {
                seek(node);
              }
            });
  }

  private void join(SimNode node, Node asked, List<Member> members) {
    for (var member : members) {
      if (member.peerUrls().contains(url(node))) {
        node.joins = new Bootstrap.Existing(asked.cluster(), member.id(), members);
        node.id = member.id();
        node.witness = member.witness();
        start(node);
      }
    }
  }

  /// Returns the node with the name `name`; null if there is none.
  public @Nullable SimNode node(String name) {
    return byName.get(name);
  }

  /// Registers `observer`, which receives each node directly after it has opened its files.
  public void onOpened(Consumer<SimNode> observer) {
    opened.add(observer);
  }

  /// The datacenter of a node under [SwarmToggle#SITES]: 0, 1 or 2. An even number of founders
  /// leaves the last one to witnesses.
  public int site(SimNode node) {
    return node.witness ? 2 : nodes.indexOf(node) % (2 + swarm.nodes() % 2);
  }

  public List<SimNode> inSite(int site) {
    return nodes.stream().filter(node -> site(node) == site).toList();
  }

  /// The links between a datacenter and all other nodes.
  public LinkSet around(int site) {
    return LinkSet.around(new TreeSet<>(inSite(site).stream().map(SimNode::id).toList()));
  }

  /// Members without permanent data loss.
  public List<SimNode> sound() {
    return members().stream().filter(node -> !node.lost).toList();
  }

  /// Members without permanent data loss that store data, so no witnesses.
  public List<SimNode> keepers() {
    return sound().stream().filter(node -> !node.witness).toList();
  }

  /// Running nodes that can respond to clients, so no witnesses.
  public List<SimNode> serving() {
    return up().stream().filter(node -> !node.witness).toList();
  }

  public List<SimNode> up() {
    return nodes.stream().filter(node -> node.up() != null).toList();
  }

  /// Returns the leader with the highest term; null if no node considers itself the leader.
  public @Nullable SimNode leader() {
    SimNode best = null;
    long term = -1;
    for (var candidate : nodes) {
      var node = candidate.up();
      if (node != null
          && node.defaultShard().replica().status().role() == Role.LEADER
          && node.defaultShard().replica().status().hardState().term() > term) {
        best = candidate;
        term = node.defaultShard().replica().status().hardState().term();
      }
    }
    return best;
  }

  /// Starts a stopped node with the present content of its disk.
  public void start(SimNode node) {
    boolean absent = node.retired || (!node.founder && node.joins == null);
    if (absent || node.running() || (node.lost && simulation.disk(node.name).isDamaged())) {
      return;
    }
    node.lives++;
    node.node = null;
    node.lost = false;
    node.erased = false;
    var env = simulation.env(node.name, escaped -> died(node, escaped));
    node.env = env;
    var url = "http://" + node.name + ":2379";
    var all = new TreeMap<>(members);
    all.put(node.name, List.of(url(node)));
    var bootstrap =
        new Bootstrap(node.name, "sim", all, List.of(url), node.founder, node.joins, false);
    env.loop()
        .post(() -> {
          node.node =
              Node.open(env, swarm.config(nodes.indexOf(node)), bootstrap, new Dialer(node, env));
          opened.forEach(observer -> observer.accept(node));
        });
  }

  private final class Dialer implements MemberDialer {
    private final SimNode node;
    private final SimEnv env;

    Dialer(SimNode node, SimEnv env) {
      this.node = node;
      this.env = env;
    }

    @Override
    public Transport dial(long self, long cluster, long directoryId) {
      node.id = self;
      return network.attach(env, self);
    }

    @Override
    public void members(List<Member> members, List<Long> removed) {
      node.released = removed;
      network.members(node.id, members.stream().map(Member::id).toList(), removed);
    }
  }

  /// Stops each removed node that can reach a member which knows of the removal. A real server also
  /// stops when its connection is refused for this reason.
  private void expel() {
    for (var node : nodes) {
      if (node.up() != null && up().stream().anyMatch(other -> refuses(other, node))) {
        node.retired = true;
        simulation.kill(node.name);
      }
    }
    nodes.forEach(this::checkFiles);
    simulation.world().after(SEEK, this::expel);
  }

  /// A node reports the loss of its files only if they were erased, or its log lost a write. In the
  /// second case an operator stops it.
  private void checkFiles(SimNode node) {
    var up = node.up();
    var stall = up == null ? null : up.conditions().stream().findFirst().orElse(null);
    if (stall != null && stall.kind() == MemberCondition.Kind.FILES_LOST && !node.erased) {
      Violation.unless(
          simulation.disk(node.name).wasDamaged(),
          "files-are-kept",
          () -> node.name + " has " + stall);
      node.lost = true;
      kill(node);
    }
  }

  private boolean refuses(SimNode other, SimNode node) {
    return other.released.contains(node.id) && network.connects(node.id, other.id);
  }

  /// Handles a node that ended by itself. Valid reasons are a disk fault, disk corruption and the
  /// removal from the cluster. Any other reason is a [Violation].
  private void died(SimNode node, Throwable escaped) {
    if (escaped instanceof ConcordException refusal
        && refusal.code() == ErrorCode.MEMBER_NOT_FOUND
        && !members().contains(node)) {
      node.retired = true;
      return;
    }
    if ((node.excused || node.erased) && escaped instanceof FileException) {
      return;
    }
    if (escaped instanceof CorruptionError && simulation.disk(node.name).wasDamaged()) {
      node.lost = true;
      return;
    }
    if (escaped instanceof Violation violation) {
      throw violation;
    }
    throw new Violation("node-died", node.name + " ended with " + escaped, escaped);
  }

  public void kill(SimNode node) {
    simulation.kill(node.name);
  }

  public void powerCut(SimNode node) {
    simulation.powerCut(node.name);
  }

  /// Kills the process, or cuts the power, at the `operation`th file operation of the node after
  /// this call.
  public void dieAt(SimNode node, long operation, boolean power) {
    if (power) {
      simulation.disk(node.name).powerCutAtOperation(operation);
    } else {
      simulation.disk(node.name).killAtOperation(operation);
    }
  }

  /// Makes the next sync of the node fail, which ends the node.
  public void failSync(SimNode node) {
    node.excused = true;
    simulation.disk(node.name).failSyncs("", 1);
  }

  /// Makes the node's next read of a file fail, which ends the node. `path` is a part of the file's
  /// path.
  public void failRead(SimNode node, String path) {
    node.excused = true;
    simulation.disk(node.name).failReads(path, 1);
  }

  /// Makes the node's next write to a file fail half-way, which ends the node. `path` is a part of
  /// the file's path.
  public void failWrite(SimNode node, String path) {
    node.excused = true;
    simulation.disk(node.name).failWrites(path, 1);
  }

  /// Deletes the files of a running node with `path` in their names.
  public void erase(SimNode node, String path) {
    node.erased = true;
    OtherProgram.erase(simulation.disk(node.name), path);
  }

  /// Limits the free space on the node's disk to `bytes` bytes.
  public void fill(SimNode node, long bytes) {
    node.excused = true;
    simulation.disk(node.name).limitSpace(bytes);
  }

  /// Cancels all pending faults of the node's disk. Existing damage remains.
  public void spare(SimNode node) {
    var disk = simulation.disk(node.name);
    disk.spare();
    disk.failSyncs("", 0);
    disk.failReads("", 0);
    disk.failWrites("", 0);
    disk.limitSpace(Long.MAX_VALUE);
    node.excused = false;
    if (node.env != null) {
      node.env.forgetMark();
    }
  }
}
