package io.concordkv.sim;

import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import io.concordkv.node.api.Reply;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.Entry;
import io.concordkv.raft.RaftStatus;
import io.concordkv.sim.check.WatchCheck;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.nemesis.Nemesis;
import io.concordkv.sim.net.LinkSet;
import io.concordkv.sim.net.NetworkFault;
import io.concordkv.sim.net.SimNetwork;
import io.concordkv.sim.oracle.ConfigurationCheck;
import io.concordkv.sim.oracle.StateCheck;
import io.concordkv.sim.violation.Violation;
import io.concordkv.sim.workload.SimClients;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/// Checks after the chaos phase. First, only a minimal quorum is healed and must make progress
/// without the other nodes. Then all nodes are healed and must converge to equal content.
final class HealingPhases {
  /// Time limit for convergence: far above any catch-up time, but finite.
  static final Duration CALM = Duration.ofSeconds(60);

  private static final Duration LOOK = Duration.ofMillis(10);
  private static final Duration BEYOND_HEALING = Duration.ofSeconds(20);

  /// Longest pause of a node that can remain after the end of the chaos phase.
  private static final Duration PAUSES_END = Duration.ofSeconds(6);

  private static final Duration SNAPSHOTS_END = Duration.ofSeconds(30);

  /// Time limit for a healed cluster to elect a leader, in election timeouts.
  private static final int ELECTIONS = 10;

  private final Simulation simulation;
  private final SimCluster cluster;
  private final SimClients clients;
  private final SimNetwork network;
  private final Nemesis nemesis;
  private final SwarmConfig swarm;
  private final ModelReplay replay;
  private final StateCheck states;

  HealingPhases(
      Simulation simulation,
      SimCluster cluster,
      SimClients clients,
      SimNetwork network,
      Nemesis nemesis,
      SwarmConfig swarm,
      ModelReplay replay,
      StateCheck states) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.clients = clients;
    this.network = network;
    this.nemesis = nemesis;
    this.swarm = swarm;
    this.replay = replay;
    this.states = states;
  }

  /// Heals a random quorum while all other nodes are paused and disconnected. The quorum must elect
  /// a leader and commit without them. A member that may have lost data, or has damaged state,
  /// needs the other nodes. A quorum with such a member is not checked.
  void healCore() {
    if (swarm.setup().beyond()) {
      return;
    }
    // Exclude witnesses: an entry held only by a witness and a node outside the quorum blocks
    // progress.
    var core = new ArrayList<>(cluster.keepers());
    Collections.shuffle(core, new Random(simulation.random("core").nextLong()));
    if (!quorum(core)) {
      return;
    }
    for (var node : List.copyOf(core)) {
      core.remove(node);
      if (!quorum(core)) {
        core.add(node);
      }
    }
    var others = new ArrayList<>(cluster.nodes());
    others.removeAll(core);
    network.heal();
    freeze(others);
    core.forEach(nemesis::heal);
    // A node receives its id at its first start, so the ids are complete only here.
    long known = core.stream().mapToLong(HealingPhases::committed).max().orElse(0);
    boolean works = await(() -> !quorum(core) || works(core, known));
    others.forEach(HealingPhases::resume);
    Violation.unless(
        works,
        "I16 core-converges",
        () -> "of " + names(core) + " with " + known + ": " + describe());
  }

  /// Runs the simulation until `reached` holds, for at most [#CALM]. Returns whether it holds. The
  /// condition is checked every [#LOOK] only, because a check costs more than an event.
  boolean await(BooleanSupplier reached) {
    for (long left = CALM.dividedBy(LOOK); left > 0; left--) {
      if (reached.getAsBoolean()) {
        return true;
      }
      simulation.runFor(LOOK);
    }
    return reached.getAsBoolean();
  }

  private void freeze(List<SimNode> others) {
    for (var node : others) {
      var env = node.env();
      if (env != null && env.alive()) {
        env.pause(CALM.multipliedBy(2));
      }
      network.add(new NetworkFault.Cut(LinkSet.of(node.id())));
    }
  }

  private static void resume(SimNode node) {
    var env = node.env();
    if (env != null && env.alive()) {
      env.resume();
    }
  }

  /// Whether `nodes` form a quorum in every configuration that is or may soon be in use. A running
  /// node contributes its applied configuration and all later configurations in its log. For all
  /// other nodes, the last committed configuration counts.
  private boolean quorum(List<SimNode> nodes) {
    var core = new TreeSet<Long>();
    nodes.forEach(node -> core.add(node.id()));
    long size = replay.size();
    var committed = size == 0 ? null : replay.step(size).configuration();
    if (committed != null && !majorities(committed, core)) {
      return false;
    }
    for (var node : cluster.nodes()) {
      var up = node.up();
      if (up == null) {
        continue;
      }
      var status = up.defaultShard().replica().status();
      if (!status.configuration().members().isEmpty()
          && !majorities(status.configuration(), core)) {
        return false;
      }
      for (long index = Math.max(status.applied() + 1, status.first());
          index <= status.last().index();
          index++) {
        var entry = up.defaultShard().replica().entry(index);
        if (entry != null
            && entry.kind() == Entry.Kind.CONFIGURATION
            && !majorities(entry.configuration(), core)) {
          return false;
        }
      }
    }
    return true;
  }

  private static boolean majorities(Configuration configuration, Set<Long> core) {
    return ConfigurationCheck.quorum(configuration, core::contains)
        && ConfigurationCheck.quorum(configuration.left(), core::contains);
  }

  private static String names(List<SimNode> nodes) {
    return nodes.stream().map(SimNode::name).toList().toString();
  }

  private static long committed(SimNode node) {
    var up = node.up();
    return up == null ? 0 : up.defaultShard().replica().status().hardState().committed();
  }

  private static boolean mayHaveLost(SimNode node) {
    var up = node.up();
    return node.lost()
        || (up != null
            && (up.defaultShard().replica().status().suspect()
                || up.defaultShard().replica().renewing()));
  }

  private boolean works(List<SimNode> core, long known) {
    if (core.stream().anyMatch(HealingPhases::mayHaveLost)) {
      return true;
    }
    boolean led = false;
    for (var node : core) {
      if (node.retired()) {
        continue; // The node was removed in the meantime.
      }
      var up = node.up();
      if (up == null || up.defaultShard().replica().status().applied() < known) {
        return false;
      }
      var leader = cluster.leader();
      led |= node == leader && up.defaultShard().replica().status().hardState().committed() > known;
    }
    return led;
  }

  /// Waits until there is one leader, no node lags, and all watchers have received all events.
  /// Returns the common keyspace hash of the nodes.
  KeyspaceHash calm() {
    Violation.unless(await(this::level), "I16 converges", () -> "after healing: " + describe());
    var hashes = new TreeMap<String, KeyspaceHash>();
    cluster.keepers().forEach(node -> hash(node, hashes));
    Violation.unless(
        await(() -> allIn(hashes.keySet())),
        "I16 answers",
        () -> "only these answer: " + hashes.keySet());
    var first = hashes.firstEntry().getValue();
    Violation.unless(
        hashes.values().stream().allMatch(first::equals),
        "I14 replicas-equal",
        () -> hashes.toString());
    answering();
    Violation.unless(
        await(() -> clients.watchedUpTo(first.revision())),
        WatchCheck.RELIABLE,
        () -> clients.unwatched(first.revision()) + " never heard of revision " + first.revision());
    return first;
  }

  /// I16: a leader that can commit exists soon after healing. A member that may have lost data
  /// waits for the other members without a time limit.
  void recover() {
    if (swarm.setup().beyond()) {
      return;
    }
    var elections = swarm.config().electionTimeout().multipliedBy(ELECTIONS);
    // New voters may form a majority. They need a snapshot, sent in small chunks, before any
    // commit.
    var snapshots = swarm.has(SwarmToggle.MEMBERS) ? SNAPSHOTS_END : Duration.ZERO;
    var limit = PAUSES_END.plus(elections).plus(snapshots);
    Violation.unless(
        simulation.runUntil(this::led, limit), "I16 leader", () -> "after " + limit + describe());
  }

  private boolean led() {
    var leader = cluster.leader();
    var up = leader == null ? null : leader.up();
    if (up == null) {
      return false;
    }
    var state = up.defaultShard().replica().status().hardState();
    return state.committed() > 0 && replay.step(state.committed()).term() == state.term();
  }

  /// I14: the content of every node equals the result of the log.
  void readable() {
    var read = new TreeSet<String>();
    for (var node : cluster.keepers()) {
      var up = node.up();
      var env = node.env();
      if (up != null && env != null) {
        states.read(
            StateCheck.REPLICAS, node.name(), up.defaultShard(), env, () -> read.add(node.name()));
      }
    }
    Violation.unless(
        await(() -> allIn(read)), "I16 answers", () -> "only these can be read: " + read);
  }

  /// I16: every node can read all acknowledged writes.
  private void answering() {
    var answered = new TreeSet<String>();
    for (var node : cluster.keepers()) {
      clients.readEverything(node, () -> answered.add(node.name()));
    }
    Violation.unless(
        await(() -> allIn(answered)), "I16 answers", () -> "only these answer: " + answered);
  }

  /// Compares the nodes that response: equal revisions must have equal hashes. With unbounded
  /// damage (`beyond`), it is valid that no node responds.
  void compareThoseThatAnswer() {
    var hashes = new TreeMap<String, KeyspaceHash>();
    cluster.serving().forEach(node -> hash(node, hashes));
    simulation.runFor(BEYOND_HEALING);
    var byRevision = new TreeMap<Long, KeyspaceHash>();
    for (var hash : hashes.values()) {
      var other = byRevision.putIfAbsent(hash.revision(), hash);
      Violation.unless(
          other == null || other.equals(hash), "I14 replicas-equal", () -> hashes.toString());
    }
  }

  private boolean allIn(Set<String> names) {
    return cluster.keepers().stream().allMatch(node -> names.contains(node.name()));
  }

  private boolean caughtUp(RaftStatus leader) {
    long index = leader.last().index();
    return cluster.sound().stream()
        .map(node -> leader.followers().get(node.id()))
        .allMatch(follower -> follower == null || follower.match() == index);
  }

  private boolean level() {
    var leader = cluster.leader();
    if (leader == null) {
      return false;
    }
    long committed = -1;
    for (var node : cluster.sound()) {
      var up = node.up();
      if (up == null) {
        return false;
      }
      var status = up.defaultShard().replica().status();
      long index = status.last().index();
      boolean still =
          index == status.applied()
              && index == status.hardState().committed()
              && !status.configuration().joint()
              && caughtUp(status);
      if (!still || (committed >= 0 && committed != index) || status.leader() != leader.id()) {
        return false;
      }
      committed = index;
    }
    return true;
  }

  private static void hash(SimNode node, Map<String, KeyspaceHash> hashes) {
    var up = node.up();
    if (up == null) {
      return;
    }
    up.defaultShard()
        .hashKeyspace(
            0,
            Reply.from(
                answer -> hashes.put(node.name(), answer.value()),
                error -> {
                  throw new Violation("I14 replicas-equal", node.name() + " cannot hash", error);
                }));
  }

  private String describe() {
    var text = new StringBuilder();
    for (var node : cluster.nodes()) {
      var up = node.up();
      text.append('\n').append(node.name()).append(": ");
      text.append(
          up == null ? node.lost() ? "lost" : "down" : up.defaultShard().replica().status());
    }
    return text.toString();
  }
}
