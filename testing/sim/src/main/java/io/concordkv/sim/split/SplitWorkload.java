package io.concordkv.sim.split;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.violation.Violation;
import io.concordkv.sim.workload.ResentWrite;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Splits the shards of one keyspace under writes, watches, commits, snapshots, leases and
/// compactions. It cancels some splits, and ends nodes at their steps. The clients check their
/// results.
public final class SplitWorkload {
  public static final String KEYSPACE = "growing";

  static final String WRITES = "split.writes";
  static final String EVENTS = "split.events";
  static final String POSITIONS = "split.watch-positions";
  static final String COMMITS = "split.commits";
  static final String SNAPSHOTS = "split.snapshots";
  static final String COMPLETE = "split.complete";
  static final String LEASE_HOLDS = "shard-lease.holds";
  static final String LEASE_ENDS = "shard-lease.ends";

  private static final List<String> STEPS =
      List.of("split/advanced", "split/piece", "split/frozen", "split/filled", "split/committed");
  private static final int MAX_SHARDS = 6;
  private static final int COUNTERS = 6;
  private static final int QUIET_KEYS = 3;
  private static final Span ALL = Span.prefix(Bytes.EMPTY);

  private final GrowingKeyspace keyspace;
  private final SimCluster cluster;
  private final KeyspaceSettings settings;
  private final List<WatchedCounter> counters = new ArrayList<>();
  private final List<RepeatedCommit> commits = new ArrayList<>();
  private final List<KeyedCounter> keyed = new ArrayList<>();
  private final SnapshotAudit snapshots;
  private final boolean resends;
  private final boolean usersChange;
  private boolean resting;

  public SplitWorkload(Simulation simulation, SimCluster cluster, SwarmConfig swarm) {
    this.cluster = cluster;
    keyspace = new GrowingKeyspace(simulation, cluster);
    resends = swarm.has(SwarmToggle.RESENDS);
    usersChange = swarm.has(SwarmToggle.USERS);
    snapshots = new SnapshotAudit(keyspace, commits);
    int replicas = swarm.replicatesEverywhere() ? 0 : keyspace.chance.nextInt(4);
    settings =
        KeyspaceSettings.DEFAULT
            .withReplicas(replicas)
            .withQuotaBytes(1 << 20)
            .withFlushBytes(4 << 10)
            .withTransactions(true);
  }

  public void start() {
    for (int i = 0; i < COUNTERS; i++) {
      counters.add(new WatchedCounter(keyspace, Bytes.of("counter/" + i)));
    }
    counters.forEach(WatchedCounter::start);
    for (int i = 0; i < QUIET_KEYS; i++) {
      new QuietWatcher(keyspace, "quiet/" + i).move();
    }
    for (int i = 0; resends && i < COUNTERS; i++) {
      keyed.add(new KeyedCounter(keyspace, Bytes.of("keyed/" + i), usersChange));
    }
    keyed.forEach(KeyedCounter::put);
    snapshots.start();
    act();
  }

  /// Ends no more nodes.
  public void rest() {
    resting = true;
  }

  /// Sends all commits once more. Clients of leases finish their rounds.
  public void stop() {
    keyspace.stopped = true;
    commits.forEach(commit -> commit.send(1));
  }

  private void act() {
    if (keyspace.stopped) {
      return;
    }
    keyspace.later(100, this::act);
    var node = keyspace.someNode();
    var router = node == null ? null : GrowingKeyspace.router(node);
    if (node != null && router != null) {
      act(node, router);
    } else if (node != null) {
      node.keyspaces()
          .create(
              KEYSPACE,
              settings,
              Partitioning.hashed(HashInput.KEY, 0),
              keyspace.chance.nextInt(1, 3),
              ignored());
    }
  }

  private void act(Node node, ShardRouter router) {
    // The last shard coordinates most commits.
    long shard =
        (keyspace.chance.nextBoolean() ? router.all().getLast() : keyspace.any(router.all())).id();
    var replica = node.hosted(shard);
    int kind = keyspace.chance.nextInt(100);
    if (kind < 8 && router.all().size() < MAX_SHARDS) {
      node.splits().begin(shard, ignored());
      disturb(shard);
    } else if (kind >= 10 && kind < 14 && replica != null) {
      replica.compact(
          replica.stateMachine().store().revision() - keyspace.chance.nextInt(20),
          false,
          ignored());
    } else if (kind >= 20 && kind < 30) {
      new SpreadLease(keyspace).start();
    } else if (kind >= 70) {
      commits.add(new RepeatedCommit(keyspace, router.keyspace(), commits.size(), resends));
      commits.getLast().send(2);
    }
  }

  /// At some step of the split, one node ends or cancels it.
  private void disturb(long shard) {
    var victim = keyspace.any(cluster.up());
    var node = Objects.requireNonNull(victim.up());
    Runnable fault =
        keyspace.chance.nextBoolean()
            ? () -> node.splits().cancel(shard, ignored())
            : () -> keyspace.later(3, () -> crash(victim));
    Objects.requireNonNull(victim.env()).atMark(keyspace.any(STEPS), fault);
  }

  private void crash(SimNode victim) {
    if (!resting) {
      cluster.powerCut(victim);
      keyspace.later(
          500,
          () -> {
            if (!resting) {
              cluster.start(victim);
            }
          });
    }
  }

  private static <T> Reply<T> ignored() {
    return Reply.ofCluster(_ -> {}, _ -> {});
  }

  private Stream<Node> nodes() {
    return cluster.keepers().stream().map(SimNode::up).filter(Objects::nonNull);
  }

  /// The states of all replicas of the keyspace.
  private Stream<ShardStateMachine> states() {
    return nodes()
        .flatMap(node ->
            node.hosted().stream()
                .filter(
                    shard -> GrowingKeyspace.map(node).nameOfShard(shard.id()).equals(KEYSPACE)))
        .map(HostedShard::stateMachine);
  }

  private boolean isCalm() {
    return nodes().allMatch(node -> GrowingKeyspace.map(node).reserved().isEmpty())
        && states()
            .allMatch(
                state -> !state.tables().split().isRunning() && state.transactions().isDrained());
  }

  /// Checks the healed cluster.
  ///
  /// @param await runs the simulation until a condition holds, and returns whether it does
  public void judge(Predicate<BooleanSupplier> await) {
    Violation.unless(await.test(this::isCalm), COMPLETE, "a split or a transaction never ends");
    Violation.unless(
        await.test(() -> states().noneMatch(state -> state.store().hasLeases())),
        LEASE_ENDS,
        "a lease or a copy never ends");
    var router =
        nodes()
            .map(GrowingKeyspace::router)
            .filter(Objects::nonNull)
            .max(Comparator.comparingInt(each -> each.all().size()));
    if (router.isEmpty()) {
      return;
    }
    Violation.unless(
        await.test(() -> keyed.stream().noneMatch(KeyedCounter::isWaiting)),
        ResentWrite.KNOWN,
        "the healed cluster never responds to a resent write");
    var unread = new ArrayList<>(counters);
    counters.forEach(counter -> counter.read(() -> unread.remove(counter)));
    var versions = new TreeMap<Bytes, Long>();
    var shards = new ArrayList<>(router.get().all());
    router
        .get()
        .all()
        .forEach(shard -> read(router.get(), shard, versions, () -> shards.remove(shard)));
    Violation.unless(
        await.test(() -> unread.isEmpty() && shards.isEmpty()),
        COMPLETE,
        () -> "no answer: " + shards);
    keyed.forEach(counter -> counter.expect(versions.getOrDefault(counter.key(), 0L)));
    commits.forEach(commit -> commit.judge(versions, commit.isAcknowledged(), COMMITS));
    Violation.unless(
        await.test(snapshots::isFinished), SNAPSHOTS, "the healed cluster serves no snapshot");
    Violation.unless(
        await.test(() -> counters.stream().allMatch(WatchedCounter::isWatched)),
        EVENTS,
        "a watch misses its last events");
  }

  private void read(
      ShardRouter router, ShardDescriptor shard, Map<Bytes, Long> versions, Runnable done) {
    keyspace.<Result.Ranged>call(
        _ -> shard,
        (replica, reply) -> replica.range(RangeQuery.of(ALL), false, reply),
        found -> {
          for (var pair : found.pairs()) {
            var key = pair.key();
            Violation.unless(
                router.shard(key).equals(shard) && pair.value().equals(key),
                COMPLETE,
                () -> "shard " + shard.id() + " has " + pair);
            Violation.unless(
                !key.startsWith(SpreadLease.PREFIX), LEASE_ENDS, () -> key + " outlives its lease");
            versions.put(key, pair.version());
          }
          done.run();
        },
        () -> read(router, shard, versions, done));
  }
}
