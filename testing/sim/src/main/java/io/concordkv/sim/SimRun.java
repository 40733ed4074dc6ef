package io.concordkv.sim;

import io.concordkv.mvcc.store.MvccStore.KeyspaceHash;
import io.concordkv.node.Node;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.sim.backup.BackupOperator;
import io.concordkv.sim.cluster.RunSetup;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.keyspace.KeyspaceClients;
import io.concordkv.sim.keyspace.ShardChecks;
import io.concordkv.sim.liveness.DialFailures;
import io.concordkv.sim.liveness.DirectoryFailures;
import io.concordkv.sim.liveness.DiskFailures;
import io.concordkv.sim.liveness.LivenessDrill;
import io.concordkv.sim.mark.RaftMarks;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.nemesis.Nemesis;
import io.concordkv.sim.net.FrameObserver;
import io.concordkv.sim.net.SimNetwork;
import io.concordkv.sim.oracle.ClusterOracle;
import io.concordkv.sim.oracle.DisruptionCheck;
import io.concordkv.sim.oracle.FilesCheck;
import io.concordkv.sim.oracle.LeasePromises;
import io.concordkv.sim.oracle.QueueBoundsCheck;
import io.concordkv.sim.oracle.ReadLeases;
import io.concordkv.sim.oracle.StateCheck;
import io.concordkv.sim.order.OrderWorkload;
import io.concordkv.sim.site.SimSites;
import io.concordkv.sim.snapshot.SnapshotOperator;
import io.concordkv.sim.split.SplitWorkload;
import io.concordkv.sim.trace.RunStory;
import io.concordkv.sim.transaction.BankClients;
import io.concordkv.sim.transaction.TransactionCheck;
import io.concordkv.sim.transaction.TransactionDrain;
import io.concordkv.sim.violation.Violation;
import io.concordkv.sim.workload.SimClients;
import io.concordkv.testkit.SimEncryption;
import io.concordkv.testkit.Simulation;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// One run of a seed. It starts a cluster and runs clients and faults against it. Then it heals the
/// cluster, waits until it is calm, and compares the nodes. After a final power cut it compares
/// them again and checks the history of the clients.
public final class SimRun {
  /// Time until all leases have expired: the longest requested lease, renewed once by a new leader,
  /// plus a safety margin.
  private static final Duration LEASES_END = Duration.ofSeconds(20);

  /// Time after which no request is still in progress.
  private static final Duration REQUESTS_END = Duration.ofSeconds(12);

  private static final Duration AFTER_HEALING = Duration.ofSeconds(3);

  private final RunSetup setup;
  private final List<FrameObserver> taps = new ArrayList<>();
  private final Simulation simulation;
  private final SwarmConfig swarm;
  private final ClusterOracle oracle;
  private final StateCheck states;
  private final FilesCheck files = new FilesCheck();
  private final QueueBoundsCheck bounds;
  private final DisruptionCheck disturbance;
  private final ReadLeases readLeases = new ReadLeases();
  private final LeasePromises leasePromises;
  private final RaftMarks sightings;
  private final SimCluster cluster;
  private final SimClients clients;
  private final ShardChecks shards;
  private final KeyspaceClients keyspaces;
  private final BankClients bank;
  private final SplitWorkload splits;
  private final OrderWorkload order;
  private final SnapshotOperator operator;
  private final @Nullable BackupOperator backups;
  private final Nemesis nemesis;
  private final SimSites sites;
  private final HealingPhases phases;
  private final DirectoryFailures directories;
  private final LivenessDrill liveness;
  private boolean decided = true;

  private SimRun(RunSetup setup) {
    this.setup = setup;
    simulation = new Simulation(setup.seed());
    swarm = SwarmConfig.draw(setup, simulation::random);
    if (!swarm.has(SwarmToggle.BUGGIFY)) {
      simulation.withoutFaultSites();
    }
    if (swarm.has(SwarmToggle.ENCRYPTION)) {
      simulation.encrypted(SimEncryption.key("sim"));
    }
    var replay = new ModelReplay(simulation::nanos);
    Predicate<String> damaged = name -> simulation.disk(name).wasDamaged();
    oracle = new ClusterOracle(replay, simulation::medium, damaged, this::bare);
    states = new StateCheck(replay, damaged);
    bounds = new QueueBoundsCheck(swarm.config(), swarm.has(SwarmToggle.KEYSPACES));
    taps.add(oracle);
    sightings = new RaftMarks(simulation);
    taps.add(sightings);
    disturbance = DisruptionCheck.of(simulation::nanos, swarm);
    taps.add(disturbance);
    leasePromises = new LeasePromises(simulation::nanos);
    if (swarm.leaseDriftPercent() > 0) {
      taps.add(leasePromises);
    }
    shards =
        new ShardChecks(simulation::nanos, FrameObserver.all(taps), simulation::medium, damaged);
    var network =
        new SimNetwork(
            simulation, swarm.has(SwarmToggle.KEYSPACES) ? shards : FrameObserver.all(taps));
    cluster = new SimCluster(simulation, swarm, network, replay);
    clients = new SimClients(simulation, cluster, swarm, replay);
    keyspaces = new KeyspaceClients(simulation, cluster, swarm);
    bank = new BankClients(simulation, cluster, swarm);
    splits = new SplitWorkload(simulation, cluster, swarm);
    order = new OrderWorkload(simulation, cluster, swarm);
    operator = new SnapshotOperator(simulation, cluster, swarm, replay);
    backups =
        swarm.has(SwarmToggle.BACKUPS)
            ? new BackupOperator(
                simulation, cluster, swarm, id -> id == Node.GROUP ? replay : shards.log(id))
            : null;
    nemesis = new Nemesis(simulation, cluster, network, clients, swarm, operator);
    phases =
        new HealingPhases(simulation, cluster, clients, network, nemesis, swarm, replay, states);
    sites = new SimSites(simulation, cluster, network, swarm, phases::await);
    var failures = new ArrayList<>(new DiskFailures(cluster, swarm).all());
    directories =
        new DirectoryFailures(
            simulation,
            cluster,
            swarm,
            member -> {
              oracle.forgetReverted(member);
              shards.forgetReverted(member);
            });
    failures.addAll(directories.all());
    failures.addAll(new DialFailures(simulation, cluster, network, swarm).all());
    liveness = new LivenessDrill(simulation, cluster, clients, swarm, phases::await, failures);
    simulation.observe(this::look);
  }

  /// Runs `seed`. With `nodes` 0, the seed chooses the number of nodes, mostly three or five.
  public static SimReport run(long seed, int nodes, Duration chaos) {
    return run(RunSetup.of(seed, nodes, chaos));
  }

  public static SimReport run(RunSetup setup) {
    return new SimRun(setup).run();
  }

  /// Returns the numbers of the faults in a run of `setup`.
  public static List<Integer> planned(RunSetup setup) {
    return new SimRun(setup).nemesis.planned();
  }

  /// Returns readable descriptions of the faults in a run of `setup`.
  public static List<String> faults(RunSetup setup) {
    return new SimRun(setup).nemesis.describe();
  }

  /// Runs `setup` and writes its events to `file`.
  public static void tell(RunSetup setup, Path file) throws IOException {
    var run = new SimRun(setup);
    var story = new RunStory(run.simulation, run.cluster);
    run.taps.add(story);
    run.nemesis.onStrike(story::tell);
    run.operator.onResult(story::tell);
    run.simulation.observe(story::look);
    var report = run.run();
    var head = new ArrayList<String>();
    head.add(setup.command());
    head.add(report.violation() == null ? "passed" : report.violation().getMessage());
    head.add(run.swarm.toString());
    head.addAll(run.nemesis.describe());
    story.write(file, head);
  }

  private boolean bare(String name) {
    var node = cluster.node(name);
    return node != null && node.witness();
  }

  /// Checks only the node that ran the last event, because no other event loop changes a node.
  private void look() {
    var node = cluster.node(simulation.lastRan());
    var up = node == null ? null : node.up();
    var env = node == null ? null : node.env();
    if (node != null && up != null && env != null) {
      var shard = up.defaultShard();
      var status = up.defaultShard().replica().status();
      oracle.look(node.name(), shard, status);
      bounds.look(node.name(), shard, status);
      disturbance.look(up, status);
      if (swarm.leaseDriftPercent() > 0) {
        BooleanSupplier lease =
            () -> up.equals(node.up()) && up.defaultShard().replica().leaseHolds();
        readLeases.look(status, lease);
        leasePromises.look(status, cluster.promiseNanos(node), lease);
      }
      if (!node.witness()) {
        states.look(node.name(), shard, env);
        files.look(node.name(), shard, env);
      } else {
        shards.noteWitness(node.name());
      }
      if (swarm.has(SwarmToggle.KEYSPACES)) {
        shards.look(node.name(), up, env);
      }
      if (backups != null && !node.witness()) {
        backups.look(up);
      }
      sightings.look(node, status);
    }
    clients.look();
  }

  private SimReport run() {
    try {
      form();
      sites.start();
      clients.start();
      if (swarm.has(SwarmToggle.KEYSPACES)) {
        keyspaces.start();
      }
      if (swarm.has(SwarmToggle.TRANSACTIONS)) {
        bank.start();
      }
      if (swarm.has(SwarmToggle.SPLITS)) {
        splits.start();
      }
      if (swarm.has(SwarmToggle.ORDER)) {
        order.start();
      }
      if (backups != null) {
        backups.start();
      }
      nemesis.start();
      directories.start();
      simulation.runFor(setup.chaos().plusMillis(swarm.dropMillis()));
      nemesis.rest();
      if (backups != null) {
        backups.heal();
      }
      splits.rest();
      order.rest();
      phases.healCore();
      nemesis.healAll();
      simulation.withoutFaultSites();
      phases.recover();
      simulation.runFor(AFTER_HEALING);
      clients.stop();
      keyspaces.stop();
      bank.stop();
      splits.stop();
      order.stop();
      sites.stop();
      simulation.runFor(swarm.has(SwarmToggle.LEASES) ? LEASES_END : REQUESTS_END);
      if (setup.beyond()) {
        phases.compareThoseThatAnswer();
        decided = clients.judge();
        return report(null);
      }
      if (swarm.has(SwarmToggle.KEYSPACES)) {
        settleKeyspaces();
      }
      if (backups != null) {
        backups.judge(phases::await);
      }
      sites.drill();
      liveness.run();
      var before = phases.calm();
      phases.readable();
      Violation.unless(
          phases.await(operator::idle), SnapshotOperator.ENDS, "a member still saves a snapshot");
      cluster.sound().forEach(cluster::powerCut);
      cluster.nodes().forEach(cluster::start);
      var after = phases.calm();
      Violation.unless(
          before.equals(after) || compactedBetween(before, after),
          "restart-keeps-state",
          () -> "before the last power cut " + before + ", after it " + after);
      if (swarm.has(SwarmToggle.KEYSPACES)) {
        settleKeyspaces();
      }
      expectNoLeasedKey();
      decided = clients.judge();
      return report(null);
    } catch (Violation violation) {
      return report(violation);
    } catch (RuntimeException | Error failure) {
      return report(new Violation("simulator", failure.toString(), failure));
    }
  }

  /// Whether an automatic compaction explains that two hashes differ. It may come at any time.
  private boolean compactedBetween(KeyspaceHash before, KeyspaceHash after) {
    return swarm.has(SwarmToggle.RETENTION)
        && before.revision() == after.revision()
        && before.compactRevision() < after.compactRevision();
  }

  /// Starts all nodes without faults and waits for the first leader.
  private void form() {
    cluster.nodes().forEach(cluster::start);
    Violation.unless(
        phases.await(() -> cluster.leader() != null),
        "I16 forms",
        "a cluster without faults elects no leader");
    if (swarm.has(SwarmToggle.RESENDS)) {
      Violation.unless(
          phases.await(() -> cluster.serving().stream().allMatch(SimRun::storesKeys)),
          "I16 forms",
          "a new cluster is never finalized");
      // A member may act on its previous level for a second.
      simulation.runFor(Duration.ofMillis(1500));
    }
  }

  private static boolean storesKeys(SimNode member) {
    var node = member.up();
    return node != null && node.upgrade().isFinalized(ClusterFeature.KEYED_WRITES);
  }

  /// Waits until every node has the replicas that the shard map gives it, and reads all keyspaces.
  private void settleKeyspaces() {
    Violation.unless(
        phases.await(keyspaces::hasNoClosing),
        "keyspace.drop-ends",
        () -> "a keyspace is closed, but never deleted:" + keyspaces.describe());
    Violation.unless(
        phases.await(keyspaces::settled),
        "keyspace.settles",
        () -> "the replicas differ from their placement:" + keyspaces.describe());
    if (swarm.has(SwarmToggle.SPLITS)) {
      splits.judge(phases::await);
    }
    order.judge(phases::await);
    var open = keyspaces.readEverything();
    Violation.unless(phases.await(open::isEmpty), "keyspace.answers", () -> "no answer: " + open);
    if (swarm.has(SwarmToggle.TRANSACTIONS)) {
      Violation.unless(
          TransactionDrain.await(
              phases::await,
              () -> bank.unanswered().size() + shards.openTransactions(keyspaces::exists).size()),
          TransactionCheck.ENDS,
          () ->
              "open transactions: %s; commits without an answer: %s"
                  .formatted(shards.openTransactions(keyspaces::exists), bank.unanswered()));
      var unlocked = bank.lockEverything();
      Violation.unless(
          phases.await(unlocked::isEmpty),
          TransactionCheck.LOCKS,
          () -> "no new transaction can lock these accounts: " + unlocked);
      bank.judge(shards::model);
    }
  }

  /// Checks that no leased key remains. Clients no longer renew leases, so all have expired.
  private void expectNoLeasedKey() {
    var counts = new ArrayList<Long>();
    for (var node : cluster.keepers()) {
      clients.countLeasedKeys(node, counts::add);
    }
    Violation.unless(
        phases.await(() -> counts.size() >= cluster.keepers().size()),
        "I16 answers",
        "a node does not read");
    Violation.unless(
        counts.stream().allMatch(count -> count == 0),
        "lease-ends",
        () -> "leased keys live: " + counts);
  }

  private SimReport report(@Nullable Violation violation) {
    return new SimReport(
        setup.seed(),
        swarm.nodes(),
        simulation.trace(),
        simulation.nanos(),
        simulation.events(),
        nemesis.struck(),
        oracle.elections(),
        oracle.commits(),
        clients.calls(),
        clients.unknown(),
        decided,
        simulation.marks(),
        violation);
  }
}
