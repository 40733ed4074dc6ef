package io.concordkv.sim.backup;

import static java.util.Objects.requireNonNull;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.repository.ChainVerifier;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.node.Node;
import io.concordkv.node.api.Reply;
import io.concordkv.sim.cluster.SimCluster;
import io.concordkv.sim.cluster.SwarmConfig;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.SimEncryption;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/// Runs a schedule to a failing target, and kills the leader at its steps. It keeps copies of the
/// target from random moments, and restores one at the end of the run.
public final class BackupOperator {
  static final String COMPLETE = "backup.complete";
  private static final String NAME = "sim";
  private static final int COPIES = 2;
  private static final List<String> STEPS =
      List.of("backup/frozen", "backup/data-written", "backup/index-written", "backup/pruned");

  private final Simulation simulation;
  private final SimCluster cluster;
  private final SwarmConfig swarm;
  private final SplittableRandom chance;
  private final SourceHistory history;
  private final SimObjectStore store;
  private final List<SimObjectStore> copies = new ArrayList<>();

  /// The committed revisions at the start of each backup.
  private final TreeMap<String, Map<Long, Long>> started = new TreeMap<>();

  private BackupSchedule schedule;
  private int changes;
  private boolean faults;
  private boolean ended;

  /// @param logs the committed log of a shard
  public BackupOperator(
      Simulation simulation,
      SimCluster cluster,
      SwarmConfig swarm,
      LongFunction<ModelReplay> logs) {
    this.simulation = simulation;
    this.cluster = cluster;
    this.swarm = swarm;
    chance = simulation.random("backups");
    history = new SourceHistory(logs);
    int oneIn = chance.nextBoolean() ? 100 : 2000;
    store =
        new SimObjectStore(
            new TreeMap<>(), () -> faults && chance.nextInt(oneIn) == 0, this::changed);
    schedule =
        new BackupSchedule(
            NAME,
            chance.nextLong(1500, 8000),
            chance.nextLong(1000, 20_000),
            chance.nextInt(6) == 0 ? 0 : chance.nextLong(100, 600),
            1,
            0,
            false);
    cluster.onOpened(node -> {
      var env = requireNonNull(node.env());
      var thread =
          new TargetThread(
              env,
              () ->
                  Duration.ofMillis(chance.nextInt(faults && chance.nextInt(100) == 0 ? 1000 : 3)));
      requireNonNull(node.up())
          .backups()
          .connect(
              Map.of(NAME, new RepositoryWorker(env, thread, repository(store, env::entropy))),
              null);
    });
  }

  private Repository repository(ObjectStore objects, IntFunction<byte[]> entropy) {
    return new Repository(
            objects,
            swarm.has(SwarmToggle.ENCRYPTION) ? SimEncryption.key("backup") : null,
            entropy)
        .withSmallObjects();
  }

  /// The schedule begins a little later, amid transactions.
  public void start() {
    faults = true;
    simulation.world().after(Duration.ofMillis(chance.nextInt(1000)), this::operate);
  }

  /// Ends the faults of the target, and the full backups.
  public void heal() {
    faults = false;
    schedule =
        new BackupSchedule(
            NAME, Duration.ofDays(365).toMillis(), schedule.keepMillis(), 1000, 1, 0, false);
  }

  /// Call it after each event of a node.
  public void look(Node node) {
    history.look(node);
  }

  private void operate() {
    simulation.world().after(Duration.ofMillis(300), this::operate);
    var leader = cluster.leader();
    var node = leader == null ? null : leader.up();
    if (leader == null || node == null) {
      return;
    }
    var env = requireNonNull(leader.env());
    var known = node.backups().table().schedules().get(NAME);
    Reply<Boolean> ignored = Reply.from(_ -> {}, _ -> {});
    if (ended && known != null) {
      env.loop().post(() -> node.backups().unschedule(NAME, ignored));
    } else if (!ended && !schedule.equals(known)) {
      env.loop().post(() -> node.backups().schedule(NAME, _ -> schedule, ignored));
    } else if (faults && swarm.has(SwarmToggle.KILLS) && chance.nextInt(20) == 0) {
      env.atMark(
          STEPS.get(chance.nextInt(STEPS.size())),
          () ->
              simulation
                  .world()
                  .post(() -> {
                    if (faults) {
                      cluster.kill(leader);
                      cluster.start(leader);
                    }
                  }));
    }
  }

  private void changed(String name) {
    if (name.startsWith("started/")) {
      started.putIfAbsent(name.substring("started/".length()), history.revisions());
    }
    // Each moment with a backup has the same chance, also those within pruning.
    int place = chance.nextInt(changes + 1);
    if (store.objects().subMap("backups/", "backups0").isEmpty()) {
      Violation.unless(changes == 0, COMPLETE, "the last backup was deleted");
    } else if (changes++ < COPIES) {
      copies.add(store.copy());
    } else if (place < COPIES) {
      copies.set(place, store.copy());
    }
  }

  /// Waits until the schedule has saved the final state, ends it, and checks restores.
  ///
  /// @param await runs the simulation until a condition holds, and returns false if it never did
  public void judge(Predicate<BooleanSupplier> await) {
    try {
      var looks = new AtomicInteger();
      Violation.unless(
          await.test(() -> looks.getAndIncrement() % 100 == 0 && hasSavedAll()),
          COMPLETE,
          () -> "the schedule never saves the last writes: " + state());
      ended = true;
      Violation.unless(
          await.test(() -> cluster.leader() != null && state().equals(TargetState.NONE)),
          COMPLETE,
          "the schedule never ends");
      copies.forEach(copy -> verify(repository(copy, byte[]::new)));
      restore(repository(copies.getFirst(), byte[]::new));
    } catch (BackupException failed) {
      throw new Violation(COMPLETE, "a listed time is not restorable: " + failed.reason());
    }
  }

  private TargetState state() {
    var leader = cluster.leader();
    return leader == null
        ? TargetState.NONE
        : requireNonNull(leader.up()).backups().table().state(NAME);
  }

  private boolean hasSavedAll() {
    var leader = cluster.leader();
    var state = state();
    var repository = repository(store, byte[]::new);
    if (leader == null
        || state.current().isEmpty()
        || !state.error().isEmpty()
        || !repository.backups().contains(state.current())) {
      return false;
    }
    var cut = repository.summary(state.current()).last().cut();
    return requireNonNull(leader.up()).defaultShard().stateMachine().shardMap().shards().stream()
        .allMatch(shard -> cut.of(shard.id()) >= history.position(shard.id()));
  }

  private void verify(Repository repository) {
    for (var id : repository.backups()) {
      var verifier = new ChainVerifier(repository, id);
      while (verifier.step()) {
        simulation.reached("backup/verified");
      }
    }
  }

  private void restore(Repository repository) {
    var ids = repository.backups();
    var backup = repository.summary(ids.get(chance.nextInt(ids.size())));
    var point =
        RestorePoint.at(
            repository, "", chance.nextLong(backup.first().millis(), backup.last().millis() + 1));
    var target = new ReceivingCluster(swarm, chance.split());
    boolean bump = chance.nextBoolean();
    var restored = target.restore(repository, point, bump);
    new RestoreCheck(history, point, restored)
        .check(bump, requireNonNull(started.get(point.backup())));
    simulation.note(target.trace());
    simulation.reached("backup/restored");
  }
}
