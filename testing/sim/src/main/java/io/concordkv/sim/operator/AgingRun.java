package io.concordkv.sim.operator;

import static java.util.Objects.requireNonNull;

import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.repository.ClockDoubts;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.InvariantError;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.sim.engine.EngineReport;
import io.concordkv.sim.engine.EngineSim;
import io.concordkv.sim.standby.SimSite;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// Runs a cluster with a backup schedule for months, and steps its wall clocks.
///
/// Each round skips some hours on all clocks. In some rounds, the wall clock of one member or of
/// all is then wrong for a while, also across restarts. The operator's clock is always right.
public final class AgingRun {
  private static final int DAYS = 90;
  private static final String NAME = "aging";
  private static final Duration KEEP = Duration.ofDays(7);
  private static final Duration SETTLE = Duration.ofSeconds(12);
  private static final List<Duration> STEPS =
      List.of(
          Duration.ofMinutes(10),
          Duration.ofHours(2),
          Duration.ofDays(2),
          Duration.ofDays(30),
          Duration.ofDays(400));

  /// Retention may wait, but not for longer than this.
  private static final Duration LONGEST_LIFE = KEEP.multipliedBy(2);

  private final Simulation simulation;
  private final RandomGenerator random;
  private final OperatedCluster cluster;
  private final Repository repository;
  private final List<String> members;
  private final TreeSet<String> keys = new TreeSet<>();

  /// The position of the default shard at some true times.
  private final TreeMap<Long, Long> positions = new TreeMap<>();

  /// The true time at which each backup was first seen.
  private final TreeMap<String, Long> backups = new TreeMap<>();

  private int restarts;
  private int steps;
  private final Consumer<String> story;

  private AgingRun(long seed, Consumer<String> story) {
    this.story = story;
    simulation = new Simulation(seed).withoutFaultSites();
    random = simulation.random("operator");
    members = IntStream.range(0, seed % 2 == 0 ? 1 : 3).mapToObj(i -> NAME + i).toList();
    cluster =
        new OperatedCluster(
            simulation, NAME, members.size(), NodeConfig.builder().wal(SimSite.SMALL_LOG).build());
    cluster.watchClocks();
    repository = cluster.target.mounted().repository();
  }

  public static void main(String[] arguments) throws InterruptedException {
    EngineSim.main(
        arguments,
        new EngineSim.Swarm(
            "aging",
            "make sim-aging",
            List.of("aging/pruned", "aging/exact", "aging/doubted"),
            (seed, _) -> run(seed, DAYS, _ -> {}),
            (seed, _, story) -> run(seed, DAYS, story)));
  }

  /// @param story gets a line for each step of a clock, write and backup
  public static EngineReport run(long seed, int days, Consumer<String> story) {
    var run = new AgingRun(seed, story);
    Violation violation = null;
    try {
      run.age(Duration.ofDays(days));
    } catch (Violation found) {
      violation = found;
    } catch (BackupException failed) {
      violation =
          new Violation("aging.retained", "a retained state is not restorable: " + failed.reason());
    } catch (RuntimeException | InvariantError | CorruptionError failure) {
      violation = new Violation("aging.crash", failure.toString(), failure);
    }
    return new EngineReport(
        seed,
        String.valueOf(run.members.size()),
        run.simulation.trace(),
        run.simulation.nanos(),
        run.keys.size(),
        run.restarts,
        run.steps,
        0,
        run.simulation.marks(),
        violation);
  }

  private void tell(String event) {
    story.accept(Instant.ofEpochMilli(cluster.nowMillis()) + " " + event);
  }

  private void age(Duration length) {
    cluster.site.start();
    simulation.runFor(SETTLE);
    var schedule =
        new BackupSchedule(
            OperatedCluster.TARGET,
            Duration.ofDays(1).toMillis(),
            KEEP.toMillis(),
            2000,
            1,
            0,
            false);
    cluster.<Boolean>ask(
        (node, reply) -> node.backups().schedule(schedule.name(), _ -> schedule, reply));
    long end = cluster.nowMillis() + length.toMillis();
    while (cluster.nowMillis() < end) {
      writeAndCheck();
      if (random.nextInt(4) == 0) {
        misleadClocks();
      }
      checkTime(positions.lastKey());
      var retained = List.copyOf(positions.tailMap(cluster.nowMillis() - KEEP.toMillis()).keySet());
      for (int i = 0; i < 3; i++) {
        checkTime(retained.get(random.nextInt(retained.size())));
      }
      skip(Duration.ofMinutes(random.nextInt(60, 30 * 60)));
    }
    checkRestore();
  }

  private void skip(Duration time) {
    members.forEach(member -> simulation.clock(member).skip(time));
    simulation.clock(NAME + "-terminal").skip(time);
  }

  private void misleadClocks() {
    var step = STEPS.get(random.nextInt(STEPS.size())).multipliedBy(random.nextBoolean() ? 1 : -1);
    var victims =
        random.nextBoolean() ? members : List.of(members.get(random.nextInt(members.size())));
    for (var by : List.of(step, step.negated())) {
      victims.forEach(member -> simulation.clock(member).jumpWall(by));
      steps++;
      tell("the clocks of " + victims + " step by " + by);
      if (random.nextInt(3) == 0) {
        tell("they restart");
        restarts++;
        victims.forEach(cluster.site::crash);
      }
      writeAndCheck();
    }
  }

  private void writeAndCheck() {
    simulation.runFor(SETTLE);
    var key = "key-" + keys.size();
    keys.add(key);
    var put = new Operation.Put(Bytes.of(key), Bytes.EMPTY, 0, false, false, false);
    var _ =
        cluster.insist(() ->
            cluster.<Answer<Result>>ask((node, reply) -> node.defaultShard().write(put, reply)));
    simulation.runFor(Duration.ofSeconds(1));
    long position = cluster.node().defaultShard().stateMachine().journal().position();
    positions.put(cluster.nowMillis(), position);
    tell("the position is " + position);
    simulation.runFor(SETTLE);
    var newest = RestorePoint.at(repository, "", RestorePoint.LATEST);
    Violation.unless(
        newest.cut().of(Node.GROUP) == position,
        "aging.newest",
        "the newest state, from " + newest.backup() + ", lacks " + key);
    checkRetention();
  }

  private void checkRetention() {
    long now = cluster.nowMillis();
    var listed = repository.backups();
    listed.stream().filter(id -> !backups.containsKey(id)).forEach(id -> tell("new backup " + id));
    listed.forEach(id -> backups.putIfAbsent(id, now));
    backups.forEach((id, seen) -> {
      var age = Duration.ofMillis(now - seen);
      if (listed.contains(id)) {
        Violation.unless(
            age.compareTo(LONGEST_LIFE) < 0, "aging.pruned", id + " still exists after " + age);
      } else {
        Violation.unless(
            age.plusMinutes(1).compareTo(KEEP) > 0,
            "aging.retained",
            id + " was deleted after " + age);
        simulation.reached("aging/pruned");
      }
    });
    backups.keySet().retainAll(listed);
    // Series expire by this time.
    for (var node : cluster.site.nodes()) {
      Violation.unless(
          node.clocks().retentionMillis() <= now + 1000,
          "aging.retained",
          "retention uses a future time");
    }
  }

  private void checkTime(long millis) {
    var point = RestorePoint.at(repository, "", millis);
    if (point.gap().isPresent() || ClockDoubts.of(point, cluster.nowMillis()).isPresent()) {

      simulation.reached("aging/doubted");
      return;
    }

    simulation.reached("aging/exact");
    long expected = requireNonNull(positions.get(millis));
    Violation.unless(
        point.cut().of(Node.GROUP) == expected,
        "aging.point",
        "%s silently restores %s with the position %d instead of %d"
            .formatted(
                point.backup(),
                Instant.ofEpochMilli(millis),
                point.cut().of(Node.GROUP),
                expected));
  }

  private void checkRestore() {
    var trial =
        new OperatedCluster(
            new Simulation(1).withoutFaultSites(),
            "trial",
            1,
            NodeConfig.builder().wal(SimSite.SMALL_LOG).build());
    trial.site.start();
    trial.restore(
        cluster.target,
        RestorePoint.at(repository, "", RestorePoint.LATEST),
        RestoreDestination.Scope.EMPTY_CLUSTER,
        false);
    Violation.unless(
        trial.read().orElseThrow().equals(Map.of("default", keys)),
        "aging.newest",
        "the last restore has other keys");
  }
}
