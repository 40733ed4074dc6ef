package io.concordkv.backup;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.backup.repository.BackupPruner;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.base.Bytes;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.testkit.Repetitions;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class RepositoryTest {
  private final ScheduledCluster world = new ScheduledCluster(1, null);

  @Test
  void each_time_is_restored_exactly_also_across_backups_and_leaders() {
    world.run(1000);
    long from = world.cluster.now();
    for (int overlap : List.of(0, 700, 100)) {
      world.run(2100);
      world.changeLeader(overlap);
    }
    long to = world.cluster.now();
    world.run(1000);
    assertThat(world.repository.backups()).hasSizeGreaterThan(2);
    for (long millis = from; millis < to; millis += 97) {
      assertThat(world.at(millis).cut()).isEqualTo(world.cluster.at(millis));
    }
    assertThat(world.restore(RestorePoint.atRevision(world.repository, "", "k2", 9)).cut.of(2))
        .isEqualTo(9);
    assertThatThrownBy(() -> world.at(from - 1000))
        .hasMessageContaining("the earliest restorable time is");
    assertThatThrownBy(() -> world.at(to).only("k9", "k9"))
        .hasMessageContaining("has no keyspace k9");
  }

  @Test
  void restores_have_whole_commits_after_all_faults() {
    LongStream.range(0, 4).forEach(RepositoryTest::restoreAfterFaults);
  }

  @Test
  @Tag("long")
  void that_holds_for_many_seeds() {
    Repetitions.sample(4, 4, 99).forEach(RepositoryTest::restoreAfterFaults);
  }

  private static void restoreAfterFaults(long seed) {
    var world = new ScheduledCluster(seed, null);
    var chance = world.simulation.random("test");
    world.run(1500);
    long from = world.cluster.now();
    world.cluster.faults = true;
    for (int i = 0; i < 5; i++) {
      world.run(chance.nextInt(2000));
      world.disk.failWrites(chance.nextBoolean() ? "data" : "index", 1);
      world.run(chance.nextInt(1000));
      world.changeLeader(chance.nextInt(500));
    }
    world.cluster.faults = false;
    long to = world.cluster.now();
    world.run(5000, () -> {});
    world.verify();
    assertThat(world.at(RestorePoint.LATEST).cut().contains(world.cluster.at(to))).isTrue();
    for (int i = 0; i < 15; i++) {
      var point = world.at(chance.nextLong(from, to));
      world.cluster.judge(point.cut());
      var _ = world.restore(point);
      var first = point.catalog().keyspaces().getFirst();
      var single = point.only(first.name(), "copy");
      var others =
          point.catalog().shardIds().stream()
              .filter(id -> first.transactional() && !single.catalog().shardIds().contains(id))
              .toList();
      assertThat(requireNonNull(world.restore(single).promoted))
          .map(id -> Integer.valueOf(id.toUtf8()))
          .containsAll(world.cluster.records(point.cut(), others));
    }
  }

  @Test
  void pruning_keeps_the_whole_period_and_nothing_older() {
    world.schedule = new BackupSchedule("test", 1000, 2500, 300, 1, 0, false);
    world.run(4000);
    for (int i = 0; i < 20; i++) {
      world.run(220);
      long oldest = world.cluster.now() - 2500;
      assertThat(world.at(oldest).cut()).isEqualTo(world.cluster.at(oldest));
      assertThat(world.repository.backups()).hasSizeLessThan(6);
    }
    var pruner =
        new BackupPruner(
            world.repository, Duration.ZERO, world.cluster.now() + Duration.ofDays(2).toMillis());
    while (pruner.step()) {
      world.verify();
    }
    assertThat(pruner.expired()).isNotEmpty().allMatch(id -> world.store.list(id).isEmpty());
    assertThat(world.store.list("started")).hasSameSizeAs(world.repository.backups()).isNotEmpty();
  }

  @Test
  void each_damaged_or_missing_object_is_named_with_a_time_that_is_restorable() {
    world.run(2000);
    world.run(700, () -> {});
    var names = world.store.list(world.state.current());
    for (var name : names) {
      var intact = requireNonNull(world.store.get(name, 0, 1 << 20));
      var flipped = intact.toArray();
      flipped[flipped.length / 2] ^= 1;
      var other = requireNonNull(world.store.get("REPOSITORY", 0, 1 << 20));
      for (var wrong : List.of(Bytes.wrap(flipped), intact.slice(0, 9), Bytes.EMPTY, other)) {
        world.store.put(name, wrong);
        assertThatThrownBy(world::verify)
            .hasMessageContaining(name + " is damaged")
            .satisfies(this::followAdvice);
      }
      world.store.delete(name);
      if (!name.contains("/saved-")) {
        assertThatThrownBy(world::verify)
            .hasMessageContaining("is missing")
            .satisfies(this::followAdvice);
        assertThatThrownBy(() -> read(RestorePoint.LATEST)).hasMessageContaining("is missing");
      }
      world.store.put(name, intact);
    }
    world.verify();
  }

  @Test
  void a_damaged_backup_replaces_no_older_one() {
    world.run(5000, () -> {});
    world.store.delete(world.store.list(world.state.current()).getFirst());
    var pruner = new BackupPruner(world.repository, Duration.ZERO, world.cluster.now());
    assertThatThrownBy(pruner::step).hasMessageContaining("older backups are not pruned");
    assertThat(world.repository.backups()).hasSize(2);
  }

  private void followAdvice(Throwable damage) {
    var parts = String.valueOf(damage.getMessage()).split("--time=", 2);
    if (parts.length == 2) {
      read(Instant.parse(parts[1]).toEpochMilli());
    } else {
      assertThat(damage).hasMessageContaining("is not restorable");
    }
  }

  private void read(long millis) {
    var point = world.at(millis);
    point.parts().forEach(point.history()::read);
    world.cluster.judge(point.cut());
  }

  @Test
  void a_full_target_is_reported_and_loses_nothing() {
    world.run(1000);
    world.disk.limitSpace(10);
    world.run(4000);
    long during = world.cluster.now() - 2000;
    assertThat(world.state.error()).contains("is full");
    assertThat(world.state.savedMillis()).isLessThan(during);
    assertThat(world.schedule.isOverdue(world.state, during + 400_000)).isTrue();
    world.verify();
    world.disk.limitSpace(Long.MAX_VALUE);
    world.run(5000);
    assertThat(world.state.error()).isEmpty();
    assertThat(world.schedule.isOverdue(world.state, world.cluster.now())).isFalse();
    assertThat(world.at(during).cut()).isEqualTo(world.cluster.at(during));
  }

  @Test
  void a_shard_without_a_leader_is_named_and_delays_no_other() {
    world.run(1000);
    world.cluster.leaderless = 4;
    world.run(15_000, () -> world.cluster.put(1));
    assertThat(world.state.error()).contains("the shard 4 of the keyspace k4");
    assertThat(world.at(RestorePoint.LATEST).cut().of(1)).isGreaterThan(700);
  }

  @Test
  void a_schedule_replaces_a_deleted_backup_at_once() {
    world.run(1000);
    world.store.delete("backups/" + world.state.current());
    world.run(1500);
    assertThat(world.repository.backups()).containsExactly(world.state.current());
  }

  @Test
  void another_cluster_and_a_place_without_backups_are_refused() {
    assertThatThrownBy(world.repository::backups)
        .hasMessageContaining("there is no backup repository");
    OwnerClaims.of(world.repository, false).take(ModelCluster.ID, SourceIdentity.UNKNOWN);
    assertThatThrownBy(() -> world.at(RestorePoint.LATEST))
        .hasMessageContaining("has no complete backup");
    assertThatThrownBy(
            () -> OwnerClaims.of(world.repository, false).take(8, SourceIdentity.UNKNOWN))
        .hasMessageContaining("has the backups of the cluster 7");
  }

  @Test
  void an_encrypted_repository_needs_its_key_also_after_a_rotation() {
    var old = "old " + "1".repeat(64) + "\n";
    var next = "next " + "2".repeat(64);
    var secure = new ScheduledCluster(1, EncryptionKeys.parse(old, "keys"));
    secure.run(1000);
    world.run(1000);
    var compressed = Bytes.wrap(HexFormat.of().parseHex("28b52ffd")).toUtf8();
    assertThat(content(world)).as("the magic number of Zstandard").contains(compressed);
    assertThat(content(secure)).doesNotContain(compressed, ModelCluster.SECRET);
    assertThat(open(secure, old + next).catalog().keyspaces()).hasSize(4);
    assertThatThrownBy(() -> open(secure, "")).hasMessageContaining("no key is given");
    assertThatThrownBy(() -> open(secure, next))
        .hasMessageContaining("the key old, which is not in keys");
    assertThatThrownBy(() -> open(secure, old.replace('1', '3')))
        .hasMessageContaining("is not the one");
    assertThatThrownBy(() -> open(world, old)).hasMessageContaining("is not encrypted");
  }

  private static String content(ScheduledCluster of) {
    return of.store.list(of.state.current()).stream()
        .map(name -> requireNonNull(of.store.get(name, 0, 1 << 20)).toUtf8())
        .collect(Collectors.joining());
  }

  private static RestorePoint open(ScheduledCluster of, String keys) {
    return RestorePoint.at(
        new Repository(
            of.store, keys.isEmpty() ? null : EncryptionKeys.parse(keys, "keys"), byte[]::new),
        "",
        RestorePoint.LATEST);
  }
}
