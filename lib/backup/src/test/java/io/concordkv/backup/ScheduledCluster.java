package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.job.ClusterRestore;
import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.repository.ChainVerifier;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.RestoreProof;
import io.concordkv.backup.schedule.ScheduleRunner;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.backup.store.DirectoryStore;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import io.concordkv.base.wrapper.SteadyClock;
import io.concordkv.testkit.SimDisk;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A [ModelCluster] with a schedule into a directory on a simulated disk.
final class ScheduledCluster {
  final Simulation simulation;
  final ModelCluster cluster;
  final SimDisk disk;
  final ObjectStore store;
  final FaultyListings listings;
  final Repository repository;
  final RepositoryWorker worker;
  BackupSchedule schedule = new BackupSchedule("test", 3000, 1_000_000, 300, 1, 0, false);
  RestoreProof.@Nullable Prover prover;
  TargetState state = TargetState.NONE;
  private ScheduleRunner runner;

  ScheduledCluster(long seed, @Nullable EncryptionKeys keys) {
    simulation = new Simulation(seed);
    var env = simulation.env("leader");
    cluster = new ModelCluster(env);
    disk = simulation.disk("leader");
    store = new DirectoryStore(env.files());
    listings = new FaultyListings(store, cluster::now);
    repository = new Repository(listings, keys, env::entropy);
    worker = new RepositoryWorker(env, env.workers(), repository);
    runner = runner();
  }

  private ScheduleRunner runner() {
    return new ScheduleRunner(
        worker, _ -> cluster, ModelCluster.ID, schedule, state, newHost(worker.env()));
  }

  /// A member that has just started.
  static ScheduleRunner.Host newHost(Env env) {
    return new ScheduleRunner.Host(
        Duration.ZERO, new SteadyClock(env.clock())::retentionMillis, _ -> {}, _ -> {});
  }

  /// Lets the new leader acquire the lease. The old one tries to upload for a while longer.
  void changeLeader(int overlapMillis) {
    var old = runner;
    runner = runner();
    if (overlapMillis == 0) {
      old.stop(false);
    }
    long token = state.count();
    for (int i = 0; i < 400 && state.count() == token; i++) {
      run(20, () -> {});
    }
    if (overlapMillis > 0) {
      run(overlapMillis);
      old.stop(false);
    }
  }

  void run(int millis) {
    run(millis, cluster::step);
  }

  void run(int millis, Runnable load) {
    for (int i = 0; i < millis; i += 20) {
      load.run();
      state = runner.sweep(schedule, cluster.identity(), prover, state);
      simulation.runFor(Duration.ofMillis(20));
    }
  }

  /// Deletes all objects, as the loss of a mount does. Returns the task that brings them back.
  Runnable unmount() {
    var objects = new TreeMap<String, Bytes>();
    Stream.concat(
            Stream.of("REPOSITORY"),
            Stream.concat(Stream.of("backups", "started"), repository.backups().stream())
                .flatMap(folder -> store.list(folder).stream()))
        .forEach(name -> objects.put(name, Objects.requireNonNull(store.get(name, 0, 1 << 20))));
    objects.keySet().forEach(store::delete);
    return () -> objects.forEach(store::put);
  }

  void verify() {
    for (var id : repository.backups()) {
      var verifier = new ChainVerifier(repository, id);
      int objects = 0;
      while (verifier.step()) {
        objects++;
      }
      assertThat(objects).isPositive();
    }
  }

  RestorePoint at(long millis) {
    return RestorePoint.at(repository, "", millis);
  }

  /// Restores into a destination that fails once.
  ModelDestination restore(RestorePoint point) {
    var calls = new AtomicInteger();
    var destination = new ModelDestination(() -> calls.incrementAndGet() == 12);
    var ends = new ArrayList<Object>();
    for (int attempt = 0; attempt < 2 && destination.promoted == null; attempt++) {
      ends.clear();
      ClusterRestore.run(worker, point, destination, _ -> {}, Completion.of(ends::add, ends::add));
      assertThat(simulation.runUntil(() -> !ends.isEmpty(), Duration.ofMinutes(1))).isTrue();
    }
    assertThat(ends).containsExactly(true);
    assertThat(destination.cut.byShard().keySet())
        .containsExactlyInAnyOrderElementsOf(point.catalog().shardIds());
    return destination;
  }
}
