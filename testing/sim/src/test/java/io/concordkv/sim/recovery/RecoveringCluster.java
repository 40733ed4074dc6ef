package io.concordkv.sim.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.raft.Message;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.RaftOptions;
import io.concordkv.raft.RaftStatus;
import io.concordkv.raft.Role;
import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.sim.cluster.RunSetup;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.keyspace.ShardChecks;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.net.FrameObserver;
import io.concordkv.sim.net.LinkSet;
import io.concordkv.sim.net.NetworkFault;
import io.concordkv.sim.net.SimNetwork;
import io.concordkv.sim.oracle.ClusterOracle;
import io.concordkv.sim.oracle.FilesCheck;
import io.concordkv.sim.oracle.StateCheck;
import io.concordkv.sim.violation.Violation;
import io.concordkv.storage.wal.WalOptions;
import io.concordkv.testkit.SimDisk;
import io.concordkv.testkit.Simulation;
import io.concordkv.transport.Frame;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Three members under the oracles of the simulator, of which one crashes during a recovery.
///
/// A test causes the first fault, and calls [#beginRecovery] and [#finish]. After the second crash:
/// 1. The member starts again while the former leader is unreachable. The two others must serve,
///    unless the member knows that it may lack entries.
/// 2. All members must converge, accept writes, and have every acknowledged write.
/// 3. The same must hold after a power cut of all members.
final class RecoveringCluster {
  static final long KEYSPACE_SHARD = 2;

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration LOOK = Duration.ofMillis(5);
  private static final Duration LOAD_PERIOD = Duration.ofMillis(250);

  /// Covers the delayed opening of keyspaces, the abstention of a suspect member, and elections.
  private static final Duration WITHOUT_LEADER = Duration.ofSeconds(6);

  /// The leader of all shards before the first fault.
  final SimNode leader;

  final SimNode follower;
  final SimNode third;

  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final SecondCrash crash;
  private final SimNetwork network;
  private final SimCluster cluster;
  private final ClusterOracle oracle;
  private final StateCheck states;
  private final FilesCheck files = new FilesCheck();
  private final ShardChecks shards;
  private final TreeSet<String> damaged = new TreeSet<>();
  private final TreeMap<Long, AcknowledgedWrites> writes = new TreeMap<>();

  /// By shard, the index up to which [#follower] had acknowledged its log before the damage.
  private final TreeMap<Long, Long> promised = new TreeMap<>();

  private SimNode victim;
  private boolean loaded;

  /// @param flushEntries the number of entries between two flushes, and in a leader's memory
  RecoveringCluster(SecondCrash crash, int segmentBytes, int flushEntries) {
    this.crash = crash;
    var replay = new ModelReplay(simulation::nanos);
    oracle = new ClusterOracle(replay, simulation::medium, damaged::contains, _ -> false);
    states = new StateCheck(replay, damaged::contains);
    shards = new ShardChecks(simulation::nanos, oracle, simulation::medium, damaged::contains);
    network = new SimNetwork(simulation, FrameObserver.all(List.of(this::checkVote, shards)));
    cluster = new SimCluster(simulation, swarm(segmentBytes, flushEntries), network, replay);
    leader = cluster.nodes().get(0);
    follower = cluster.nodes().get(1);
    third = cluster.nodes().get(2);
    victim = follower;
    simulation.observe(this::look);
    writes.put(Node.GROUP, new AcknowledgedWrites(simulation));
    cluster.nodes().forEach(cluster::start);
    converge();
    moveLeaders();
    load();
  }

  /// Small appends and chunks divide a catch-up into many steps.
  private static SwarmConfig swarm(int segmentBytes, int flushEntries) {
    var config =
        NodeConfig.builder()
            .tick(Duration.ofMillis(100))
            .electionTicks(5)
            .snapshotEntries(flushEntries)
            .catchUpEntries(flushEntries)
            .raft(new RaftOptions(1, 300, 1, 1 << 20, 1 << 20, 1 << 20, 1 << 20, 0))
            .wal(new WalOptions(segmentBytes, Long.MAX_VALUE, 1 << 20, 4 << 20))
            .background(
                BackgroundLimits.builder().snapshotChunkBytes(2000).scrubBytesPerSecond(0).build())
            .build();
    var setup = RunSetup.of(1, 3, Duration.ZERO);
    var priorities = List.of(RaftConfig.HIGHEST_PRIORITY);
    return new SwarmConfig(setup, 3, Set.of(), 0, 0, 0, priorities, List.of(0), config);
  }

  private void look() {
    var node = cluster.node(simulation.lastRan());
    var up = node == null ? null : node.up();
    var env = node == null ? null : node.env();
    if (node != null && up != null && env != null) {
      oracle.look(node.name(), up.defaultShard());
      states.look(node.name(), up.defaultShard(), env);
      files.look(node.name(), up.defaultShard(), env);
      shards.look(node.name(), up, env);
    }
  }

  private void checkVote(long from, long to, Frame frame) {
    Long index = promised.get(frame.group());
    if (index == null || from != follower.id() || frame.kind() > MessageCodec.LAST_KIND) {
      return;
    }
    var message = MessageCodec.decode(from, to, frame);
    if (message instanceof Message.Vote
        || (message instanceof Message.VoteReply reply && reply.granted())) {
      var last = replica(follower, frame.group()).replica().status().last();
      Violation.unless(
          last.index() >= index,
          "recovery.no-vote",
          () ->
              "%s sends %s in shard %d with %s after acknowledging %d"
                  .formatted(follower.name(), message, frame.group(), last, index));
    }
  }

  // The steps of a test.

  /// Creates a keyspace with a replica on each member, in a shard of its own.
  void createKeyspace() {
    var settings = KeyspaceSettings.DEFAULT.withFlushBytes(4 << 10);
    Objects.requireNonNull(leader.up())
        .keyspaces()
        .create("tenant", settings, Reply.from(_ -> {}, _ -> {}));
    writes.put(KEYSPACE_SHARD, new AcknowledgedWrites(simulation));
    moveLeaders();
  }

  private void moveLeaders() {
    for (long shard : writes.keySet()) {
      await(
          "the first member leads",
          () -> {
            var current = leaderOf(shard, cluster.nodes());
            boolean moved = current != null && current.replica().status().id() == leader.id();
            if (current != null && !moved) {
              var _ = current.replica().transferLeadership(leader.id());
            }
            return moved;
          });
    }
  }

  /// Writes `count` keys to each shard, and waits for each response.
  void write(int count) {
    for (int i = 0; i < count; i++) {
      var served = served();
      put();
      await("a write succeeds", served);
    }
  }

  /// Makes `count` writes in one shard.
  void write(long shard, int count) {
    var client = Objects.requireNonNull(writes.get(shard));
    for (int i = 0; i < count; i++) {
      int sent = client.sent();
      client.put(replica(leader, shard));
      await("a write succeeds", () -> client.hasAcknowledgedAfter(sent));
    }
  }

  /// Sends a put to each shard, and returns without waiting.
  private void put() {
    writes.forEach((shard, client) ->
        cluster.nodes().stream()
            .flatMap(node -> Stream.ofNullable(leaderOf(shard, List.of(node))))
            .forEach(client::put));
  }

  private void load() {
    if (loaded) {
      put();
    }
    simulation.world().after(LOAD_PERIOD, this::load);
  }

  /// Returns the condition that each shard has acknowledged a put from after this call.
  private BooleanSupplier served() {
    var sent = new TreeMap<Long, Integer>();
    writes.forEach((shard, client) -> sent.put(shard, client.sent()));
    return () ->
        sent.entrySet().stream()
            .allMatch(each ->
                Objects.requireNonNull(writes.get(each.getKey()))
                    .hasAcknowledgedAfter(each.getValue()));
  }

  /// Makes the state of the default shard durable on `node`.
  void flush(SimNode node) {
    var shard = replica(node, Node.GROUP);
    var state = shard.stateMachine();
    Objects.requireNonNull(node.env()).loop().post(state::flush);
    await("the flush ends", () -> state.durableIndex() == shard.replica().status().last().index());
  }

  void pass(Duration time) {
    simulation.runFor(time);
  }

  void isolate(SimNode node) {
    network.add(new NetworkFault.Cut(LinkSet.of(node.id())));
  }

  void heal() {
    network.heal();
  }

  /// Ends `node` between a write of its log and the sync.
  ///
  /// @param power whether the power fails; otherwise the write stays in the page cache
  void crashInWrite(SimNode node, boolean power) {
    cluster.dieAt(node, 2, power);
    put();
    await("the first crash", () -> !node.running());
  }

  SimDisk disk(SimNode node) {
    return simulation.disk(node.name());
  }

  /// Stops [#follower], and returns its disk for damage. Its log must be committed.
  SimDisk stopForDamage() {
    await("the follower has all entries", () -> isLevel(List.of(leader, follower)));
    for (long shard : writes.keySet()) {
      promised.put(shard, replica(follower, shard).replica().status().last().index());
    }
    damaged.add(follower.name());
    cluster.kill(follower);
    return disk(follower);
  }

  /// Starts `node` if it is down, and counts its steps from here on. Clients write meanwhile.
  void beginRecovery(SimNode node) {
    victim = node;
    loaded = true;
    cluster.start(node);
    crash.arm(simulation, Objects.requireNonNull(node.env()), node::up);
  }

  /// Continues the recovery for `time`, or until the second crash.
  void recoverFor(Duration time) {
    simulation.runUntil(crash::happened, time);
  }

  /// Runs the recovery to its end or to the second crash, and checks the results.
  ///
  /// @param marks coverage marks that a complete recovery must reach
  void finish(String... marks) {
    var served = served();
    await(
        "the recovery ends",
        () -> crash.happened() || (served.getAsBoolean() && isLevel(cluster.up())));
    crash.disarm();
    if (crash.happened()) {
      restartWithoutLeader();
    } else {
      assertThat(simulation.marks()).containsAll(List.of(marks));
    }
    heal();
    cluster.nodes().forEach(cluster::start);
    await("all members serve", served());
    loaded = false;
    checkContents();
    cluster.nodes().forEach(cluster::powerCut);
    cluster.nodes().forEach(cluster::start);
    checkContents();
  }

  private void restartWithoutLeader() {
    heal();
    isolate(victim == leader ? follower : leader);
    cluster.start(victim);
    boolean served = simulation.runUntil(served(), WITHOUT_LEADER);
    assertThat(victim.up()).as("the member starts again").isNotNull();
    Violation.unless(
        served || statuses(List.of(victim)).anyMatch(RaftStatus::suspect),
        "recovery.serves",
        this::describe);
  }

  private void checkContents() {
    converge();
    writes.forEach((shard, client) ->
        client.check(cluster.nodes().stream().map(node -> replica(node, shard)).toList()));
  }

  // The state of the members.

  void converge() {
    await("the members converge", () -> isLevel(cluster.nodes()));
  }

  /// Whether `nodes` are trusted, have a state, and have applied the whole log of each leader.
  private boolean isLevel(List<SimNode> nodes) {
    for (long shard : writes.keySet()) {
      var first = leaderOf(shard, nodes);
      if (first == null) {
        return false;
      }
      var last = first.replica().status().last();
      for (var node : nodes) {
        var replica = hosted(node, shard);
        if (replica == null || replica.replica().renewing()) {
          return false;
        }
        var status = replica.replica().status();
        if (status.suspect() || !status.last().equals(last) || status.applied() != last.index()) {
          return false;
        }
      }
    }
    return true;
  }

  private static @Nullable HostedShard hosted(SimNode node, long shard) {
    var up = node.up();
    return up == null ? null : up.hosted(shard);
  }

  private static HostedShard replica(SimNode node, long shard) {
    return Objects.requireNonNull(hosted(node, shard));
  }

  private static @Nullable HostedShard leaderOf(long shard, List<SimNode> nodes) {
    return nodes.stream()
        .flatMap(node -> Stream.ofNullable(hosted(node, shard)))
        .filter(replica -> replica.replica().status().role() == Role.LEADER)
        .findFirst()
        .orElse(null);
  }

  private static Stream<RaftStatus> statuses(List<SimNode> nodes) {
    return nodes.stream()
        .flatMap(node -> Stream.ofNullable(node.up()))
        .flatMap(node -> node.hosted().stream())
        .map(shard -> shard.replica().status());
  }

  private void await(String goal, BooleanSupplier reached) {
    long end = simulation.nanos() + PATIENCE.toNanos();
    while (!reached.getAsBoolean()) {
      Violation.unless(simulation.nanos() < end, "recovery.ends", () -> goal + describe());
      simulation.runFor(LOOK);
    }
  }

  private String describe() {
    var text = new StringBuilder();
    for (var node : cluster.nodes()) {
      statuses(List.of(node)).forEach(status -> text.append("\n" + node.name() + ": " + status));
    }
    return text.toString();
  }
}
