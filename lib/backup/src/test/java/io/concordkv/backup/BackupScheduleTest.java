package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.schedule.BackupSchedule;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The periods of a schedule, and its behavior beside a faulty target.
final class BackupScheduleTest {
  @ParameterizedTest
  @CsvSource({
    // every, keep, upload, prove, error
    "1000, 0, 0, 0,",
    "1000, 0, 100, 1000,",
    "3153600000000, 3153600000000, 3600000, 3153600000000,",
    "999, 0, 0, 0, full backups",
    "3153600000001, 0, 0, 0, full backups",
    "1000, -1, 0, 0, retained period",
    "1000, 3153600000001, 0, 0, retained period",
    "1000, 0, 99, 0, uploads",
    "1000, 0, 3600001, 0, uploads",
    "1000, 0, 0, 999, test restores",
    "1000, 0, 0, 3153600000001, test restores",
  })
  void a_period_outside_its_bounds_is_named(
      long every, long keep, long upload, long prove, @Nullable String error) {
    var problem = new BackupSchedule("test", every, keep, upload, 1, prove, false).problem();
    if (error == null) {
      assertThat(problem).isNull();
    } else {
      assertThat(problem).contains(error);
    }
  }

  @Test
  void a_target_that_damages_new_backups_keeps_the_last_intact_one() {
    var world = new ScheduledCluster(1, null);
    world.schedule = new BackupSchedule("test", 2000, 0, 0, 1, 0, false);
    world.run(1000, () -> {});
    var intact = world.repository.backups().getFirst();
    world.listings.damages = name -> name.contains("/data-");
    world.run(4000, () -> {});
    assertThat(world.state.error()).contains("is damaged");
    assertThat(world.repository.backups()).contains(intact).hasSizeGreaterThan(1);

    world.listings.damages = _ -> false;
    world.run(4000, () -> {});
    assertThat(world.state.error()).isEmpty();
    assertThat(world.repository.backups()).doesNotContain(intact);
    world.verify();
  }

  @Test
  void the_source_keeps_its_journals_while_the_target_is_unreachable_for_minutes() {
    var world = new ScheduledCluster(1, null);
    world.schedule = new BackupSchedule("test", 1_000_000, 1_000_000, 300, 1, 0, false);
    world.run(1500, () -> {});
    world.listings.unreachable = _ -> true;
    world.cluster.put(1);
    long written = world.cluster.now();
    world.run(
        130_000,
        () -> assertThat(world.cluster.now() - world.cluster.retainedMillis).isLessThan(65_000));
    world.listings.unreachable = _ -> false;
    world.run(20_000, () -> {});
    assertThat(world.at(written).cut().of(1)).isOne();
    assertThat(world.at(written).gap()).isEmpty();
  }
}
