package io.concordkv.backup;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.repository.BackupForks;
import io.concordkv.backup.repository.BackupPruner;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.BackupSchedule;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Two clusters with the same seed are copies of each other, each with a copy of the repository.
/// They diverge, and then their repositories are copied together.
@Tag("heavy")
final class BackupForksTest {
  private static final HistoryIds IDS = new HistoryIds(2, 2, 2, false);

  private final ScheduledCluster owner = start(1, IDS);
  private ScheduledCluster clone = start(1, IDS);
  private final long copiedMillis = owner.state.savedMillis();

  private static ScheduledCluster start(long seed, HistoryIds ids) {
    var world = new ScheduledCluster(seed, null);
    world.cluster.ids = ids;
    world.schedule = schedule(1, false);
    world.run(500, () -> world.cluster.put(1));
    world.run(1500, () -> {});
    return world;
  }

  private static BackupSchedule schedule(long request, boolean adopts) {
    return new BackupSchedule("test", 1_000_000, 1_000_000, 300, request, 0, adopts);
  }

  /// Both continue their backup in a new run.
  private void restartBoth() {
    var _ = clone.worker.env().entropy(1);
    owner.changeLeader(0);
    clone.changeLeader(0);
  }

  private static void write(ScheduledCluster world, int pauseMillis, int puts) {
    world.run(pauseMillis, () -> {});
    world.run(puts * 20, () -> world.cluster.put(1));
    world.run(7000 - pauseMillis - puts * 20, () -> {});
  }

  private void copyTogether() {
    Stream.concat(Stream.of("backups"), clone.repository.backups().stream())
        .flatMap(folder -> clone.store.list(folder).stream())
        .filter(name -> owner.store.get(name, 0, 1) == null)
        .forEach(name -> owner.store.put(name, requireNonNull(clone.store.get(name, 0, 1 << 20))));
  }

  private void fork(int ownerPuts, int clonePuts) {
    restartBoth();
    write(owner, 100, ownerPuts);
    write(clone, 200, clonePuts);
    copyTogether();
  }

  private String problem() {
    return BackupForks.of(owner.repository).problem().orElse("");
  }

  private List<String> branches() {
    return Pattern.compile("--backup=(\\S+)")
        .matcher(problem())
        .results()
        .map(found -> found.group(1))
        .toList();
  }

  private ShardPositions newestOf(String branch) {
    return RestorePoint.at(owner.repository, branch, RestorePoint.LATEST).cut();
  }

  private void assertRestoreAsks() {
    assertThatThrownBy(() -> owner.at(RestorePoint.LATEST))
        .hasMessageContaining(BackupForks.HEADLINE)
        .hasMessageContaining("with --backup");
    assertThat(branches())
        .map(this::newestOf)
        .containsExactlyInAnyOrder(
            owner.cluster.at(Long.MAX_VALUE), clone.cluster.at(Long.MAX_VALUE));
  }

  @ParameterizedTest
  @CsvSource({"20, 20", "20, 5", "20, 0", "0, 20"})
  void a_restore_does_not_choose_between_the_branches_of_a_backup(int ownerPuts, int clonePuts) {
    fork(ownerPuts, clonePuts);
    assertRestoreAsks();
    var id = owner.state.current();
    assertThatThrownBy(() -> newestOf(id)).hasMessageContaining(BackupForks.HEADLINE);
    assertThatThrownBy(() -> newestOf(id + "/1-none")).hasMessageContaining("has no branch");
    assertThatThrownBy(() -> RestorePoint.atRevision(owner.repository, "", "k1", 40))
        .hasMessageContaining(BackupForks.HEADLINE);

    var common = Instant.parse(problem().replaceAll(".*--time=(\\S+) .*", "$1")).toEpochMilli();
    assertThat(common).isGreaterThanOrEqualTo(copiedMillis);
    assertThat(owner.at(common).cut()).isEqualTo(owner.cluster.at(copiedMillis));
    assertThat(RestorePoint.atRevision(owner.repository, "", "k1", 25).cut().of(1)).isEqualTo(25);
  }

  @Test
  void nor_between_two_backups_with_other_records() {
    clone.schedule = schedule(2, false);
    write(owner, 1000, 20);
    write(clone, 1200, 20);
    copyTogether();
    assertRestoreAsks();
    assertThat(branches()).isEqualTo(owner.repository.backups());
    assertThat(owner.at(copiedMillis).cut()).isEqualTo(owner.cluster.at(copiedMillis));
  }

  @Test
  void nor_between_two_clusters_that_saved_at_different_times() {
    clone = new ScheduledCluster(2, null);
    clone.simulation.runFor(Duration.ofMinutes(1));
    clone.cluster.ids = new HistoryIds(4, 4, 4, false);
    clone.schedule = schedule(1, false);
    clone.run(1500, () -> clone.cluster.put(1));
    copyTogether();
    assertThat(problem()).contains(owner.state.current(), clone.state.current());
  }

  @Test
  void a_newest_backup_without_its_first_index_is_noticed() {
    owner.schedule = schedule(2, false);
    write(owner, 1000, 20);
    var ids = owner.repository.backups();
    owner.store.delete("backups/" + ids.getFirst());
    assertThat(owner.repository.headless()).as("as after an interrupted pruning").isEmpty();
    owner.store.delete("backups/" + ids.getLast());
    assertThat(owner.repository.headless()).startsWith(ids.getLast());
  }

  @Test
  void nor_between_two_bases_with_other_hashes() {
    clone.cluster.keysHash = 1;
    var _ = clone.worker.env().entropy(1);
    for (var world : List.of(owner, clone)) {
      world.schedule = schedule(2, false);
      world.run(1500, () -> {});
    }
    copyTogether();
    assertThat(branches()).contains(owner.state.current(), clone.state.current());
  }

  @ParameterizedTest
  @CsvSource({"2, 20, false", "2, 0, true", "4, 0, false"})
  void nor_between_two_repositories(long founding, int puts, boolean createsKeyspace) {
    clone = start(2, new HistoryIds(founding, 2, 2, false));
    if (createsKeyspace) {
      var _ = owner.cluster.add();
    }
    write(owner, 100, puts);
    write(clone, 100, 0);
    copyTogether();
    assertRestoreAsks();
  }

  @Test
  void branches_with_the_same_records_are_no_fork() {
    restartBoth();
    long start = Math.max(owner.cluster.now(), clone.cluster.now());
    for (var world : List.of(owner, clone)) {
      world.simulation.runFor(Duration.ofMillis(start - world.cluster.now()));
      world.run(400, () -> world.cluster.put(1));
    }
    write(owner, 0, 20);
    copyTogether();
    assertThat(owner.store.list(owner.state.current()))
        .filteredOn(name -> name.matches(".*/index-\\d+-(\\w+)-0") && !name.endsWith("-0-0"))
        .hasSize(2);
    assertThat(problem()).isEmpty();
    assertThat(newestOf("")).isEqualTo(owner.cluster.at(Long.MAX_VALUE));
  }

  @Test
  void a_clock_that_goes_back_causes_no_fork() {
    owner.run(14_000, () -> {});
    owner.simulation.clock("leader").jumpWall(Duration.ofSeconds(-12));
    owner.schedule = schedule(2, false);
    write(owner, 1000, 20);
    assertThat(owner.repository.backups()).hasSize(2);
    assertThat(problem()).isEmpty();
  }

  @Test
  void the_schedule_fails_and_pruning_keeps_both_branches_until_an_adoption() {
    fork(20, 20);
    var forked = owner.state.current();
    long during = owner.cluster.now();
    owner.run(11_000, () -> {});
    assertThat(owner.state.error()).contains(BackupForks.HEADLINE, forked, "--adopt");

    owner.changeLeader(0);
    owner.run(2000, () -> assertThat(owner.state.error()).contains(BackupForks.HEADLINE));
    assertThat(owner.state.current()).as("no branch is continued").isNotIn(forked, "");
    assertThat(expired()).isEmpty();
    assertThatThrownBy(() -> owner.at(RestorePoint.LATEST)).hasMessageContaining(forked);

    owner.schedule = schedule(2, true);
    owner.run(2000, () -> {});
    assertThat(owner.state.error()).isEmpty();
    assertThat(newestOf("")).isEqualTo(owner.cluster.at(Long.MAX_VALUE));
    assertThatThrownBy(() -> owner.at(during)).hasMessageContaining(BackupForks.HEADLINE);
    assertThat(expired()).contains(forked);
  }

  private List<String> expired() {
    return new BackupPruner(owner.repository, Duration.ZERO, owner.cluster.now()).expired();
  }

  /// A copy of the running process also has the random name of its run.
  @Test
  void an_index_after_that_of_another_writer_is_damaged() {
    var id = owner.state.current();
    var common = owner.store.list(id);
    write(owner, 100, 40);
    write(clone, 120, 40);
    var name =
        clone.store.list(id).stream()
            .filter(each -> each.contains("/index-") && !common.contains(each))
            .findFirst()
            .orElseThrow();
    owner.store.put(name, requireNonNull(clone.store.get(name, 0, 1 << 20)));
    assertThatThrownBy(() -> newestOf(id)).hasMessageContaining("its predecessor has another");
  }

  @ParameterizedTest
  @CsvSource({"0, -2", "2, -2"})
  void an_adoption_ends_a_fork_in_spite_of_a_wrong_clock(int hoursBefore, int hoursAfter) {
    for (var world : List.of(owner, clone)) {
      world.simulation.clock("leader").jumpWall(Duration.ofHours(hoursBefore));
      world.schedule = new BackupSchedule("test", 100_000_000, 100_000_000, 300, 1, 0, false);
    }
    fork(20, 20);
    assertRestoreAsks();
    owner.simulation.clock("leader").jumpWall(Duration.ofHours(hoursAfter));
    owner.schedule = schedule(2, true);
    owner.run(4000, () -> {});
    assertThat(problem()).isEmpty();
    assertThat(newestOf("")).isEqualTo(owner.cluster.at(Long.MAX_VALUE));
  }
}
