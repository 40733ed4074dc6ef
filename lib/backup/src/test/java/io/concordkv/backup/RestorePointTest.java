package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.copy.CopyJob;
import io.concordkv.backup.job.BackupUpload;
import io.concordkv.backup.job.ClusterRestore;
import io.concordkv.backup.job.RepositoryDestination;
import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.repository.BackupPruner;
import io.concordkv.backup.repository.ChainVerifier;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.Bytes;
import io.concordkv.base.wiring.Completion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// The choice of the restored state, and the checks that keep a restore from mixing or losing data.
final class RestorePointTest {
  private final ScheduledCluster world = new ScheduledCluster(1, null);

  private void idle(int millis) {
    world.run(millis, () -> {});
  }

  @Test
  void a_keyspace_gets_the_outcomes_that_only_the_bases_of_other_shards_have() {
    var found = new TreeSet<Integer>();
    for (int seed = 0; seed < 6; seed++) {
      var own = new ScheduledCluster(seed, null);
      for (int i = 0; i < 30; i++) {
        own.cluster.step();
      }
      own.run(600, () -> {});
      var whole = own.at(RestorePoint.LATEST);
      var records = own.cluster.records(whole.cut(), List.of(2L, 3L));
      assertThat(Objects.requireNonNull(own.restore(whole.only("k1", "k1")).promoted))
          .map(id -> Integer.valueOf(id.toUtf8()))
          .containsExactlyInAnyOrderElementsOf(records);
      records.forEach(commit -> found.add(commit % 2));
    }
    assertThat(found).as("records in the first and in the second piece").containsExactly(0, 1);
  }

  /// Without these outcomes, the restore would abort transactions that were committed.
  @Test
  void a_keyspace_gets_the_outcomes_from_objects_that_have_none_of_its_shards() {
    var cluster = world.cluster;
    var others = List.of(2L, 3L);
    while (cluster.records(cluster.at(RestorePoint.LATEST), others).isEmpty()) {
      cluster.step();
    }
    var whole = RestorePoint.at(world.repository, save(), RestorePoint.LATEST);
    assertThat(whole.parts()).allMatch(part -> part.data().last().byShard().size() == 1);
    assertThat(Objects.requireNonNull(world.restore(whole.only("k1", "k1")).promoted))
        .map(id -> Integer.valueOf(id.toUtf8()))
        .isNotEmpty()
        .containsExactlyInAnyOrderElementsOf(cluster.records(whole.cut(), others));
  }

  /// The command refuses to replace a whole cluster by such a state, unless the backup is named.
  @Test
  void the_state_of_a_partial_backup_names_the_missing_keyspaces() {
    var whole = RestorePoint.at(world.repository, save(), RestorePoint.LATEST);
    assertThat(whole.skipped()).isEmpty();
    var partial = RestorePoint.at(world.repository, save("k4"), RestorePoint.LATEST);
    assertThat(partial.skipped()).containsExactly("k4");
    assertThat(partial.catalog().keyspace("k4")).isNull();
  }

  @Test
  void many_small_objects_are_sent_in_groups() {
    world.simulation.withoutFaultSites();
    world.schedule = new BackupSchedule("test", 1_000_000, 1_000_000, 100, 1, 0, false);
    world.run(45_000, () -> world.cluster.put(1));
    var point = world.at(RestorePoint.LATEST);
    var calls = new AtomicInteger();
    var destination = new ModelDestination(() -> calls.incrementAndGet() < 0);
    ClusterRestore.run(world.worker, point, destination, _ -> {}, Completion.of(_ -> {}, _ -> {}));
    assertThat(world.simulation.runUntil(() -> destination.promoted != null, Duration.ofMinutes(1)))
        .isTrue();
    assertThat(destination.cut).isEqualTo(point.cut());
    assertThat(calls.get()).isLessThan(point.parts().size() * 2 / 3);
  }

  @Test
  void a_restore_that_lacks_an_object_is_not_promoted() {
    world.run(2000);
    var whole = world.at(RestorePoint.LATEST);
    var parts = whole.parts().subList(0, 1);
    var cut =
        new RestorePoint(whole.history(), parts, whole.cut(), whole.catalog(), whole.millis());
    assertThatThrownBy(() -> world.restore(cut)).hasMessageContaining("do not reach its cut");
  }

  @Test
  void only_the_same_items_under_the_same_names_continue_a_restore() {
    world.run(1000);
    long millis = world.cluster.now();
    world.run(1000);
    var early = world.at(millis);
    var late = world.at(RestorePoint.LATEST);
    assertThat(
            List.of(early, late, late.only("k1", "a"), late.only("k1", "b"), late.only("k2", "a")))
        .map(point -> point.plan(RestoreDestination.Scope.REPLACE, true).id())
        .doesNotHaveDuplicates()
        .allMatch(id -> id.startsWith(world.state.current()));
    assertThat(world.at(millis).plan(RestoreDestination.Scope.REPLACE, true))
        .isEqualTo(early.plan(RestoreDestination.Scope.REPLACE, true));
    assertThat(early.savedMillis()).isEqualTo(millis);
  }

  @Test
  void each_revision_is_found_with_exactly_its_records() {
    idle(500);
    world.run(600, () -> List.of(1L, 2L, 2L).forEach(world.cluster::put));
    idle(700);
    for (long revision = 0; revision <= 60; revision += 6) {
      var point = RestorePoint.atRevision(world.repository, "", "k2", revision);
      long last = revision;
      assertThat(point.cut().byShard()).containsExactly(Map.entry(2L, revision));
      assertThat(point.hasRecord(2, record -> record.position() == last)).isEqualTo(revision > 0);
      assertThat(point.hasRecord(2, record -> record.position() > last)).isFalse();
    }
    assertThatThrownBy(() -> RestorePoint.atRevision(world.repository, "", "k2", 61))
        .hasMessageContaining("no backup has a keyspace k2 at revision 61");
  }

  @Test
  void a_damaged_backup_is_not_replaced_silently_by_an_older_one() {
    world.run(2000);
    long before = world.cluster.now();
    world.run(2500);
    var ids = world.repository.backups();
    assertThat(ids).hasSize(2);
    world.store.put("backups/" + ids.getLast(), Bytes.of("damaged"));

    for (long millis : List.of(RestorePoint.LATEST, world.cluster.now())) {
      assertThatThrownBy(() -> world.at(millis)).hasMessageContaining("Choose an earlier backup");
    }
    assertThat(world.at(before).cut()).isEqualTo(world.cluster.at(before));
  }

  @Test
  void no_damaged_object_makes_the_newest_state_an_older_one() {
    world.run(4500);
    var ids = world.repository.backups();
    assertThat(ids).hasSize(2);
    var newest = world.at(RestorePoint.LATEST).cut();
    var refused = new ArrayList<String>();
    for (var name : world.store.list(ids.getLast())) {
      var intact = Objects.requireNonNull(world.store.get(name, 0, 1 << 20));
      world.store.put(name, Bytes.of("damaged"));
      try {
        assertThat(world.at(RestorePoint.LATEST).cut()).as(name).isEqualTo(newest);
      } catch (BackupException failed) {
        assertThat(failed.kind()).isEqualTo(BackupException.Kind.DAMAGED);
        refused.add(name);
      }
      world.store.put(name, intact);
    }
    assertThat(refused).anyMatch(name -> name.contains("index"));
  }

  @Test
  void a_state_has_the_writes_of_its_last_millisecond_and_no_later_ones() {
    idle(500);
    var times = new ArrayList<Long>();
    world.run(
        800,
        () -> {
          world.cluster.put(1);
          times.add(world.cluster.now());
        });
    idle(700);
    for (long written : times) {
      for (long millis : List.of(written - 1, written)) {
        assertThat(world.at(millis).cut()).isEqualTo(world.cluster.at(millis));
      }
    }
  }

  @Test
  void pruning_deletes_nothing_if_any_object_of_the_next_first_state_is_damaged() {
    var _ = save();
    var newest = save();
    assertThat(ChainVerifier.ofFirstState(world.repository, newest).objects()).isGreaterThan(1);
    for (var name : world.store.list(newest)) {
      if (name.contains("data")) {
        var intact = Objects.requireNonNull(world.store.get(name, 0, 1 << 20));
        world.store.put(name, Bytes.of("damaged"));
        assertThatThrownBy(() -> prune(Duration.ZERO, world.cluster.now()))
            .hasMessageContaining("older backups are not pruned");
        world.store.put(name, intact);
      }
    }
    assertThat(world.repository.backups()).hasSize(2);
  }

  @Test
  void pruning_deletes_an_incomplete_backup_only_after_a_day() {
    idle(1000);
    world.cluster.leaderless = 4;
    idle(4000);
    var started = world.store.list("started");
    assertThat(started).hasSizeGreaterThan(world.repository.backups().size());

    prune(Duration.ofDays(7), world.cluster.now() + Duration.ofHours(23).toMillis());
    assertThat(world.store.list("started")).isEqualTo(started);
    prune(Duration.ofDays(7), world.cluster.now() + Duration.ofHours(25).toMillis());
    assertThat(world.store.list("started")).hasSameSizeAs(world.repository.backups());
  }

  /// Saves a backup with an object for each item, and returns its id.
  private String save(String... skipped) {
    var env = world.simulation.env("saver" + world.cluster.now());
    var worker = new RepositoryWorker(env, env.workers(), world.repository);
    var upload =
        new BackupUpload(
            env,
            world.cluster,
            RepositoryDestination.create(
                worker, 1, OwnerClaims.of(worker.repository(), false), List.of(skipped)),
            new CopyJob.Options(Duration.ofMillis(20), Duration.ZERO, 1, List.of(skipped)),
            false);
    world.simulation.runFor(Duration.ofSeconds(2));
    return Objects.requireNonNull(upload.saved()).id();
  }

  private void prune(Duration keep, long nowMillis) {
    var pruner = new BackupPruner(world.repository, keep, nowMillis);
    while (pruner.step()) {
      // Each call checks or deletes one object.
    }
  }
}
