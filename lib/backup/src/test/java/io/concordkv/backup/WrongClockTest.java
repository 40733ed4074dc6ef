package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.repository.BackupCoverage;
import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.repository.BackupPruner;
import io.concordkv.backup.repository.ClockDoubts;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.BackupSchedule;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Restores and pruning after steps of the wall clock.
final class WrongClockTest {
  private static final long DAY = Duration.ofDays(1).toMillis();

  private final ScheduledCluster world = new ScheduledCluster(1, null);

  WrongClockTest() {
    world.cluster.ids = new HistoryIds(2, 2, 2, false);
    request(1);
  }

  private void request(long number) {
    world.schedule = new BackupSchedule("test", DAY, 7 * DAY, 300, number, 0, false);
    world.run(1500, () -> {});
  }

  private void write() {
    world.run(1500, () -> {});
    world.cluster.put(1);
    world.run(1500, () -> {});
  }

  private void step(long hours, boolean restarts) {
    world.simulation.clock("leader").jumpWall(Duration.ofHours(hours));
    if (restarts) {
      world.changeLeader(0);
    }
  }

  private ShardPositions present() {
    return world.cluster.at(RestorePoint.LATEST);
  }

  private boolean isDoubted(long millis) {
    var point = world.at(millis);
    return point.gap().isPresent() || ClockDoubts.of(point, world.cluster.now()).isPresent();
  }

  @ParameterizedTest
  @CsvSource({
    "48, false",
    "2, false",
    "-2, false",
    "-48, false",
    "48, true",
    "2, true",
    "-2, true",
    "-48, true"
  })
  void each_time_is_exact_or_doubted_and_the_newest_state_is_complete(int hours, boolean restarts) {
    var states = new TreeMap<Long, ShardPositions>();
    long error = 0;
    for (int step : List.of(0, hours, -hours, 0)) {
      step(step, restarts);
      error += Duration.ofHours(step).toMillis();
      write();
      states.put(world.cluster.now() - error - 1000, present());
      assertThat(world.at(RestorePoint.LATEST).cut()).isEqualTo(present());
      assertThat(world.state.backups().getLast().id()).isEqualTo(world.state.current());
    }
    states.forEach((millis, state) -> {
      var point = world.at(millis);
      // The doubt must outlast the future times.
      if (point.gap().isEmpty() && ClockDoubts.of(point, Long.MAX_VALUE).isEmpty()) {
        assertThat(point.cut()).isEqualTo(state);
      }
    });
    assertThat(isDoubted(states.lastKey())).isFalse();
    assertThat(world.state.error()).isEmpty();
    assertThat(world.state.evidence().gaps()).allMatch(gap -> gap.toMillis() < world.cluster.now());
    world.verify();
  }

  @ParameterizedTest
  @ValueSource(ints = {2, -2})
  void a_write_through_a_member_with_a_wrong_clock_causes_a_gap(int hours) {
    write();
    long written = world.cluster.now();
    step(hours, false);
    world.cluster.put(1);
    step(-hours, false);
    write();
    assertThat(world.at(written).gap()).isPresent();
    assertThat(isDoubted(world.state.savedMillis())).isFalse();
  }

  @Test
  void a_future_index_makes_the_time_since_its_predecessor_doubtful() {
    long before = world.cluster.now();
    step(2, true);
    write();
    assertThat(ClockDoubts.of(world.at(before + 9000), before + 10_000).orElseThrow())
        .contains("in the future");
  }

  @ParameterizedTest
  @ValueSource(ints = {720, -720})
  void a_short_step_deletes_no_backup(int hours) {
    request(2);
    request(3);
    var kept = new TreeSet<>(world.repository.backups());
    for (int step : List.of(hours, -hours, hours, -hours)) {
      step(step, false);
      write();
      kept.addAll(world.repository.backups());
    }
    assertThat(world.repository.backups()).containsAll(kept);
  }

  @Test
  void backups_with_future_times_expire_with_their_successor() {
    for (int step : List.of(9000, -9000)) {
      step(step, false);
      write();
    }
    var old = world.repository.select("");
    assertThat(expiredIn(8)).isEmpty();
    request(2);
    write();
    assertThat(expiredIn(6)).isEmpty();
    assertThat(expiredIn(8)).isEqualTo(old);
  }

  @Test
  void a_small_step_back_is_a_gap_without_a_new_backup() {
    world.run(30_000, () -> {});
    long repeated = world.cluster.now() - 10_000;
    world.simulation.clock("leader").jumpWall(Duration.ofSeconds(-20));
    write();
    world.run(20_000, () -> {});
    assertThat(isDoubted(repeated)).isTrue();
    assertThat(isDoubted(world.state.savedMillis())).isFalse();
    assertThat(world.repository.backups()).hasSize(1);
  }

  @Test
  void a_backup_that_completes_during_a_pruning_stays() {
    world.cluster.leaderless = 4;
    request(2);
    var pruner =
        new BackupPruner(world.repository, Duration.ofDays(7), world.cluster.now() + 2 * DAY);
    world.cluster.leaderless = 0;
    write();
    while (pruner.step()) {
      assertThat(world.repository.backups()).hasSize(2);
    }
    world.verify();
  }

  private List<String> expiredIn(int days) {
    return new BackupPruner(world.repository, Duration.ofDays(7), world.cluster.now() + days * DAY)
        .expired();
  }

  @Test
  void overlapping_gaps_are_reported_as_one() {
    write();
    long written = world.cluster.now();
    for (int hours : List.of(2, -2)) {
      step(hours, false);
      world.cluster.put(1);
      step(-hours, false);
      write();
    }
    var gap = world.at(written).gap().orElseThrow();
    assertThat(List.of(gap.fromMillis(), gap.toMillis())).noneMatch(this::isDoubted);
  }

  @Test
  void the_future_end_of_an_abandoned_backup_hides_no_later_gap() {
    var jumped = new BackupCoverage(1, 2 * DAY, true, List.of());
    var future = new BackupCoverage(2 * DAY, 2 * DAY + 5, true, List.of());
    var gaps = List.of(BackupIndex.Gap.between(20, 30));
    for (long now : List.of(DAY, 3 * DAY)) {
      var running = new BackupCoverage(10, now, true, gaps);
      assertThat(BackupCoverage.gapsInOrder(List.of(jumped, future, running))).isEqualTo(gaps);
    }
  }

  @Test
  void a_future_backup_does_not_end_an_open_gap() {
    var future = new BackupCoverage(900, 910, true, List.of());
    var running = new BackupCoverage(10, 21, true, List.of(BackupIndex.Gap.between(20, 22)));
    assertThat(BackupCoverage.gapsInOrder(List.of(future, running))).isEmpty();
  }

  @Test
  void a_time_that_only_a_clock_far_behind_has_shown_is_doubted() {
    step(-720, false);
    write();
    long past = world.state.backups().getLast().fromMillis();
    step(720, false);
    write();
    assertThat(ClockDoubts.of(world.at(past), world.cluster.now())).isPresent();
  }
}
