package io.concordkv.embedded.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.ConcordException;
import io.concordkv.embedded.log.LogArchive;
import io.concordkv.embedded.store.StoreWorld;
import io.concordkv.testkit.SimClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Restores to a time, long after the clock of the store was wrong.
final class RestoreTimeCheckTest {
  private final StoreWorld world =
      BackupTest.opened(BackupTest.SMALL.withBackup(BackupTest.ARCHIVED));
  private final SimClock clock = world.simulation.clock("n");
  private long archivedMillis;
  private int restores;

  RestoreTimeCheckTest() {
    BackupTest.write(world, 1);
    var _ = BackupTest.backup(world, "base");
  }

  private void reopen() {
    world.simulation.powerCut("n");
    assertThat(world.open(_ -> {})).isTrue();
  }

  private long restore(String backup, Instant time) {
    world.runFor(BackupTest.LONG);
    var name = "target" + restores++;
    world.simulation.clock(name).skip(Duration.ofDays(30));
    var job =
        new RestoreJob(
            world.folder(StoreWorld.BACKUPS),
            backup,
            LogArchive.of(world.folder("archive")),
            RestoreTarget.time(time),
            (_, _) -> {});
    job.compareFileTimes(_ -> archivedMillis);
    var results = new ArrayList<RestoreResult>();
    job.run(world.simulation.env(name), results::add);
    world.runFor(BackupTest.LONG);
    return results.getFirst().commit();
  }

  /// After long pauses, the timestamps ascend in spite of the steps.
  @ParameterizedTest
  @CsvSource({
    "2, 1, false",
    "-2, 1, false",
    "2, 100, false",
    "-2, 100, false",
    "2, 1, true",
    "-2, 1, true"
  })
  void each_time_is_exact_or_rejected(int hours, int pauseMinutes, boolean reopens) {
    var commits = new TreeMap<Instant, Long>();
    var early = world.wall();
    clock.skip(Duration.ofDays(1));
    BackupTest.write(world, 1);
    clock.skip(Duration.ofDays(1));
    var error = Duration.ZERO;
    for (int step : List.of(0, hours, 0, -hours, 0)) {
      clock.jumpWall(Duration.ofHours(step));
      error = error.plusHours(step);
      if (reopens) {
        reopen();
      }
      BackupTest.write(world, 1);
      clock.skip(Duration.ofMinutes(pauseMinutes));
      // Within a long period of a wrong clock, that clock is the only reference.
      if (pauseMinutes == 1 || step != hours) {
        commits.put(world.wall().minus(error), world.published);
      }
      clock.skip(Duration.ofMinutes(pauseMinutes));
    }
    commits.forEach((time, commit) -> {
      try {
        assertThat(restore("base", time)).as("at %s", time).isEqualTo(commit);
      } catch (ConcordException rejected) {
        assertThat(rejected).hasMessageContaining("is doubtful");
      }
    });
    assertThat(restore("base", early)).isEqualTo(1);
    clock.skip(Duration.ofDays(1));
    if (reopens) {
      BackupTest.write(world, 1);
    }
    assertThat(restore("base", world.wall())).isEqualTo(world.published);
    assertThat(world.restored("base", true, RestoreTarget.LATEST).content())
        .isEqualTo(world.contents.getLast());
  }

  @Test
  void the_time_of_a_file_exposes_a_run_whose_clock_was_always_ahead() {
    var time = world.wall().plusSeconds(60);
    clock.jumpWall(Duration.ofHours(2));
    reopen();
    BackupTest.write(world, 1);
    assertThat(restore("base", time)).isEqualTo(1);
    archivedMillis = time.toEpochMilli();
    assertThatThrownBy(() -> restore("base", time))
        .hasMessageContaining("was archived by")
        .hasMessageEndingWith("commit 1 or 2");
  }

  @Test
  void a_timestamp_that_outlasts_a_restart_is_doubtful() {
    var time = world.wall();
    clock.skip(Duration.ofHours(2));
    clock.freezeWall();
    BackupTest.write(world, 1);
    reopen();
    BackupTest.write(world, 1);
    assertThatThrownBy(() -> restore("base", time)).hasMessageContaining("after a restart");
  }

  @Test
  void a_backup_with_too_early_a_time_does_not_pass_for_an_earlier_state() {
    clock.jumpWall(Duration.ofHours(-2));
    var _ = BackupTest.backup(world, "early");
    assertThatThrownBy(() -> restore("early", world.wall()))
        .hasMessageContaining("the backup contains commit 1");
  }

  @Test
  void a_later_backup_is_not_affected_by_a_future_commit() {
    for (int days : List.of(9, -9)) {
      clock.jumpWall(Duration.ofDays(days));
      BackupTest.write(world, 1);
    }
    var _ = BackupTest.backup(world, "later");
    BackupTest.write(world, 1);
    assertThatThrownBy(() -> restore("base", world.wall()))
        .hasMessageEndingWith(
            "commit 1 or 4. Without the recorded jumps since the backup, it is commit 4");
    assertThat(restore("later", world.wall())).isEqualTo(4);
  }
}
