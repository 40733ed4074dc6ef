package io.concordkv.sim.scale;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.sim.net.SimNetwork;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/// A simulated cluster with default settings and no faults. It has one keyspace, which is sharded
/// by hash. The cluster itself places the replicas and the leaders.
final class ScaleCluster {
  /// The number that the manual recommends.
  static final int SHARDS_PER_NODE = 4;

  private static final int REPLICAS = 3;
  private static final String KEYSPACE = "scale";
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /// Time for a few runs of the balancer.
  private static final Duration BALANCING = Duration.ofSeconds(200);

  private final Simulation simulation;
  private final List<SimEnv> envs = new ArrayList<>();
  private final List<Node> nodes = new ArrayList<>();
  private final TreeMap<Long, HostedShard> leaders = new TreeMap<>();
  private final KeyspaceDescriptor keyspace;
  private final ShardRouter router;
  private long frames;

  /// Starts the nodes, creates the keyspace, and waits for the balancer.
  ScaleCluster(Simulation simulation, int size) {
    this.simulation = simulation;
    start(size);
    var map = createKeyspace();
    keyspace = Objects.requireNonNull(map.keyspace(KEYSPACE));
    router = new ShardRouter(keyspace, map.shardsOf(keyspace.id()));
    simulation.runFor(BALANCING);
    findLeaders();
  }

  private void start(int size) {
    var network = new SimNetwork(simulation, (_, _, _) -> frames++);
    var members = new TreeMap<String, List<String>>();
    for (int i = 0; i < size; i++) {
      members.put("n" + i, List.of("http://n" + i + ":2380"));
    }
    for (var name : members.keySet()) {
      var env = simulation.env(name);
      var bootstrap = Bootstrap.founder(name, "sim", members, List.of("http://" + name + ":2379"));
      envs.add(env);
      env.loop()
          .post(() ->
              nodes.add(
                  Node.open(
                      env, NodeConfig.DEFAULT, bootstrap, (id, _, _) -> network.attach(env, id))));
    }
    await(
        () ->
            nodes.size() == size
                && nodes.getFirst().defaultShard().replica().status().leader() != 0,
        "the cluster elects a leader");
  }

  private ShardMap createKeyspace() {
    var created = new ArrayList<ShardMap>();
    nodes
        .getFirst()
        .keyspaces()
        .create(
            KEYSPACE,
            KeyspaceSettings.DEFAULT.withReplicas(REPLICAS).withTransactions(true),
            Partitioning.hashed(HashInput.KEY, 0),
            SHARDS_PER_NODE * nodes.size(),
            Reply.from(
                created::add,
                refused -> {
                  throw refused;
                }));
    await(() -> !created.isEmpty(), "the keyspace is created");
    return created.getFirst();
  }

  private void await(BooleanSupplier condition, String expected) {
    Check.that(simulation.runUntil(condition, PATIENCE), expected);
  }

  private void findLeaders() {
    for (var node : nodes) {
      for (var shard : node.hosted()) {
        if (shard.id() != ShardMap.DEFAULT_SHARD
            && shard.replica().status().leader() == node.id()) {
          leaders.put(shard.id(), shard);
        }
      }
    }
    Check.that(leaders.size() == router.all().size(), "every shard has a leader");
  }

  /// From now on, each event occupies the loop of its node for `cost`.
  void charge(Duration cost) {
    envs.forEach(env -> env.slow(cost.toNanos()));
  }

  List<Node> nodes() {
    return Collections.unmodifiableList(nodes);
  }

  /// The names of the event loops of the nodes.
  List<String> loops() {
    return envs.stream().map(SimEnv::node).toList();
  }

  int keyspace() {
    return keyspace.id();
  }

  /// The replica that led the shard of `key` before the load.
  HostedShard leader(Bytes key) {
    return Objects.requireNonNull(leaders.get(router.shard(key).id()));
  }

  /// The number of frames between all nodes so far.
  long frames() {
    return frames;
  }

  /// The number of log entries of all shards of the keyspace so far.
  long entries() {
    return leaders.values().stream()
        .mapToLong(shard -> shard.replica().status().last().index())
        .sum();
  }
}
