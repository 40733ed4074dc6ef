package io.concordkv.sim.order;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs writes, transactions across shards, reads, watches and compactions in a sharded keyspace
/// with a sequencer. It also pauses the member of the sequencer until another one has replaced it.
public final class OrderWorkload {
  public static final String KEYSPACE = "ordered";

  private static final String PROGRESS = "order.progress";
  private static final Duration PERIOD = Duration.ofMillis(100);
  private static final int CLIENTS = 6;

  private final Simulation simulation;
  private final SimCluster cluster;
  private final SwarmConfig swarm;
  private final SplittableRandom chance;
  private final List<ShardWatcher> watchers = new ArrayList<>();

  /// Null until a node knows the keyspace.
  private @Nullable OrderedKeyspace keyspace;

  private boolean resting;
  private boolean stopped;

  public OrderWorkload(Simulation simulation, SimCluster cluster, SwarmConfig swarm) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.swarm = swarm;
    chance = simulation.random("order");
  }

  public void start() {
    if (stopped) {
      return;
    }
    simulation.world().after(PERIOD, this::start);
    var up = cluster.serving();
    var node = up.isEmpty() ? null : up.get(chance.nextInt(up.size())).up();
    if (node != null && keyspace == null) {
      createOrUse(node);
    } else if (node != null
        && !resting
        && swarm.has(SwarmToggle.PAUSES)
        && chance.nextInt(40) == 0) {
      up.forEach(this::pauseIfSequencer);
    }
  }

  private static ShardMap map(Node node) {
    return node.defaultShard().stateMachine().shardMap();
  }

  private void createOrUse(Node node) {
    var known = map(node).keyspace(KEYSPACE);
    if (known == null) {
      var settings =
          KeyspaceSettings.DEFAULT
              .withReplicas(swarm.replicatesEverywhere() ? 0 : chance.nextInt(4))
              .withQuotaBytes(16 << 20)
              .withFlushBytes(4 << 10)
              .withTransactions(true);
      var byKey = Partitioning.hashed(HashInput.KEY, 0);
      node.keyspaces()
          .createOrdered(
              KEYSPACE, settings, byKey, chance.nextInt(2, 5), Reply.ofCluster(_ -> {}, _ -> {}));
      return;
    }
    var created =
        new OrderedKeyspace(
            simulation, cluster, new ShardRouter(known, map(node).shardsOf(known.id())));
    keyspace = created;
    created.router.all().forEach(shard -> watchers.add(new ShardWatcher(created, shard.id())));
    watchers.forEach(ShardWatcher::watch);
    for (int i = 0; i < CLIENTS; i++) {
      new OrderedClient(created, () -> stopped).proceed();
    }
  }

  private void pauseIfSequencer(SimNode member) {
    var node = member.up();
    var known = node == null ? null : map(node).keyspace(KEYSPACE);
    var group = node == null || known == null ? null : map(node).sequencerOf(known.id());
    var replica = node == null || group == null ? null : node.hosted(group.id());
    if (replica != null && replica.steps().leadership().here()) {
      Objects.requireNonNull(member.env()).pause(swarm.config().electionTimeout().multipliedBy(3));
    }
  }

  /// Pauses no more members.
  public void rest() {
    resting = true;
  }

  public void stop() {
    stopped = true;
  }

  private Stream<HostedShard> replicas() {
    return cluster.keepers().stream()
        .map(SimNode::up)
        .filter(Objects::nonNull)
        .flatMap(node ->
            node.hosted().stream()
                .filter(shard -> map(node).nameOfShard(shard.id()).equals(KEYSPACE)));
  }

  /// Checks the healed cluster, and all operations so far.
  ///
  /// @param await runs the simulation until a condition holds, and returns whether it does
  public void judge(Predicate<BooleanSupplier> await) {
    var ordered = keyspace;
    if (ordered == null) {
      return;
    }
    Violation.unless(
        await.test(
            () -> replicas().allMatch(shard -> shard.stateMachine().transactions().isDrained())),
        PROGRESS,
        "a transaction never ends");
    var receipts = new ArrayList<List<KeyValue>>();
    readReceipts(new OrderedClient(ordered, () -> true), receipts);
    Violation.unless(
        await.test(() -> !receipts.isEmpty()), PROGRESS, "the healed cluster serves no range");
    var revisions = new TreeMap<Bytes, Long>();
    for (var receipt : receipts.getFirst()) {
      Violation.unless(
          receipt.version() == 1,
          OrderHistory.ATOMIC,
          () -> "a write was applied twice: " + receipt);
      revisions.put(receipt.key(), receipt.modRevision());
    }
    long last = revisions.values().stream().mapToLong(Long::longValue).max().orElse(1);
    Violation.unless(
        await.test(() -> watchers.stream().allMatch(watcher -> watcher.hasReached(last))),
        PROGRESS,
        () -> "a watch never reaches the revision " + last);
    watchers.forEach(ShardWatcher::stop);
    watchers.clear();
    ordered.history.judge(revisions);
  }

  private static void readReceipts(OrderedClient client, List<List<KeyValue>> found) {
    client.readAll(OrderedClient.RECEIPTS, found::add, () -> readReceipts(client, found));
  }
}
