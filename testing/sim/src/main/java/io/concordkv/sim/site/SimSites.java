package io.concordkv.sim.site;

import io.concordkv.node.Node;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.NodeDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.SitePolicy;
import io.concordkv.node.command.MemberType;
import io.concordkv.raft.RaftStatus;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.net.NetworkFault;
import io.concordkv.sim.net.SimNetwork;
import io.concordkv.sim.violation.Violation;
import io.concordkv.sim.workload.EmptyWrites;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/// Spreads the cluster over datacenters, and checks that it survives the loss of one. It does
/// nothing without [SwarmToggle#SITES].
public final class SimSites {
  public static final String SURVIVES = "site.survives";

  private static final int SITES = 3;
  private static final Duration RETRY = Duration.ofMillis(300);

  private final Simulation simulation;
  private final SimCluster cluster;
  private final SimNetwork network;
  private final SwarmConfig swarm;
  private final Predicate<BooleanSupplier> await;
  private final SplittableRandom chance;
  private final BoundedReads reads;

  /// @param await runs the simulation until a condition holds, and returns false if it does not in
  ///   time
  public SimSites(
      Simulation simulation,
      SimCluster cluster,
      SimNetwork network,
      SwarmConfig swarm,
      Predicate<BooleanSupplier> await) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.network = network;
    this.swarm = swarm;
    this.await = await;
    chance = simulation.random("sites");
    reads = new BoundedReads(simulation, cluster, swarm);
  }

  /// Labels the nodes of a running cluster, adds its witness, and runs the first drill.
  public void start() {
    if (!swarm.has(SwarmToggle.SITES)) {
      return;
    }
    // The sum of the numbers of two sites identifies the pair.
    var micros = chance.longs(SITES + 1, 0, swarm.maxRoundTrip().toNanos() / 2000).toArray();
    network.distances(
        (from, to) -> siteOf(from) == siteOf(to) ? 0 : micros[siteOf(from) + siteOf(to)]);
    cluster.onOpened(this::label);
    cluster.up().forEach(this::label);
    if (swarm.nodes() % 2 == 0) {
      var url = List.of(Objects.requireNonNull(cluster.enlist()));
      repeat(
          () -> cluster.members().size() > swarm.nodes(),
          () -> node().defaultShard().membership().add(url, MemberType.WITNESS, ignored()));
    }
    repeat(() -> map().nodes().size() == cluster.nodes().size(), () -> {});
    if (swarm.has(SwarmToggle.KEYSPACES)) {
      var settings =
          KeyspaceSettings.DEFAULT
              .withReplicas(swarm.replicatesEverywhere() ? 0 : 3)
              .withFlushBytes(4 << 10);
      var policy = somePolicy();
      repeat(
          () -> map().keyspace("stretched") != null,
          () ->
              node()
                  .keyspaces()
                  .create(
                      "stretched",
                      settings,
                      KeyspaceDescriptor.Partitioning.WHOLE,
                      0,
                      policy,
                      ignored()));
    }
    var policy = somePolicy();
    node().keyspaces().locate("default", _ -> policy, ignored());
    drill();
    reads.start();
  }

  public void stop() {
    reads.stop();
  }

  private SitePolicy somePolicy() {
    return chance.nextBoolean()
        ? SitePolicy.NONE
        : new SitePolicy(List.of(), List.of(name(chance.nextInt(Math.min(2, swarm.nodes())))));
  }

  private static String name(int site) {
    return "site" + site;
  }

  private static <T> Reply<T> ignored() {
    return Reply.from(_ -> {}, _ -> {});
  }

  private int siteOf(long id) {
    for (var node : cluster.nodes()) {
      if (node.id() == id) {
        return cluster.site(node);
      }
    }
    return 0;
  }

  private void label(SimNode node) {
    var up = Objects.requireNonNull(node.up());
    var labels = new TreeMap<>(Map.of(NodeDescriptor.DATACENTER, name(cluster.site(node))));
    up.defaultShard().whenReady(() -> up.placement().publish(labels));
  }

  private Node node() {
    return Objects.requireNonNull(cluster.keepers().getFirst().up());
  }

  private ShardMap map() {
    return node().defaultShard().stateMachine().shardMap();
  }

  private void repeat(BooleanSupplier done, Runnable attempt) {
    Violation.unless(
        attempts(done, attempt),
        "site.forms",
        () -> "the datacenters do not form: " + map().nodes());
  }

  private boolean attempts(BooleanSupplier done, Runnable attempt) {
    var nextNanos = new long[] {simulation.nanos()};
    return await.test(() -> {
      if (!done.getAsBoolean() && simulation.nanos() >= nextNanos[0]) {
        nextNanos[0] = simulation.nanos() + RETRY.toNanos();
        attempt.run();
      }
      return done.getAsBoolean();
    });
  }

  /// Takes one datacenter from a calm cluster, at the worst moment: its last entries can reach the
  /// witness, but no other member. Each shard that does not need it must commit again.
  public void drill() {
    if (!swarm.has(SwarmToggle.SITES)
        || cluster.nodes().stream().anyMatch(node -> simulation.disk(node.name()).wasDamaged())) {
      return;
    }
    var sinceNanos = new long[] {simulation.nanos()};
    boolean calm =
        await.test(() -> {
          if (!map().shards().stream().allMatch(this::isLevel)) {
            sinceNanos[0] = simulation.nanos();
          }
          return simulation.nanos() - sinceNanos[0]
              > 2 * swarm.config().electionTimeout().toNanos();
        });
    if (calm) {
      lose(cluster.site(cluster.members().get(chance.nextInt(cluster.members().size()))));
    }
  }

  private List<RaftStatus> replicas(long shard) {
    return cluster.members().stream()
        .map(SimNode::up)
        .filter(Objects::nonNull)
        .map(node -> node.hosted(shard))
        .filter(Objects::nonNull)
        .map(each -> each.replica().status())
        .toList();
  }

  private boolean isLevel(ShardDescriptor shard) {
    var all = replicas(shard.id());
    return !all.isEmpty()
        && all.stream()
            .allMatch(each ->
                each.leader() != 0
                    && each.applied() == all.getFirst().last().index()
                    && each.configuration().members().size() == all.size()
                    && each.configuration()
                        .voters()
                        .containsAll(map().sites().voters(shard.placement())));
  }

  private void lose(int site) {
    var waiting = new TreeSet<Long>();
    for (var shard : map().shards()) {
      var members = replicas(shard.id()).getFirst().configuration();
      boolean labelled = !map().sites().count(members.voters()).containsKey("");
      if (labelled
          && !map()
              .sites()
              .critical(members.voters(), id -> !members.mayLead(id))
              .contains(name(site))) {
        waiting.add(shard.id());
      }
    }
    var border = cluster.around(site);
    var keepers = cluster.keepers().stream().map(SimNode::id).toList();
    network.add(
        new NetworkFault.Cut((from, to) ->
            border.covers(from, to) && keepers.contains(from) && keepers.contains(to)));
    cluster.inSite(site).forEach(node -> EmptyWrites.send(node, new TreeSet<>(waiting)));
    simulation.runFor(swarm.config().electionTimeout().dividedBy(4));
    network.add(new NetworkFault.Cut(border));
    if (chance.nextBoolean()) {
      cluster.inSite(site).forEach(cluster::powerCut);
    }
    var others = cluster.keepers().stream().filter(node -> cluster.site(node) != site).toList();
    Violation.unless(
        attempts(waiting::isEmpty, () -> others.forEach(node -> EmptyWrites.send(node, waiting))),
        SURVIVES,
        () ->
            "without %s, shard %d commits nothing: %s"
                .formatted(name(site), waiting.first(), replicas(waiting.first())));
    network.heal();
    cluster.nodes().forEach(cluster::start);
    simulation.runFor(swarm.config().requestTimeout());
  }
}
