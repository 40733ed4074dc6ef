package io.concordkv.embedded.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.embedded.log.LogArchive;
import io.concordkv.embedded.store.StoreWorld;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The clock of a store is two hours ahead during one commit and one backup.
final class FutureTimesTest {
  private final StoreWorld world =
      BackupTest.opened(BackupTest.SMALL.withBackup(BackupTest.ARCHIVED));

  FutureTimesTest() {
    for (int hours : List.of(0, 2, -2)) {
      world.simulation.clock("n").jumpWall(Duration.ofHours(hours));
      BackupTest.write(world, 1);
      var _ = BackupTest.backup(world, "step" + hours);
    }
    world.runFor(BackupTest.LONG);
  }

  @Test
  void the_commits_order_the_backups() {
    assertThat(
            BackupSequence.order(
                world.folder(StoreWorld.BACKUPS), List.of("step0", "step-2", "step2", "missing")))
        .containsExactly("step0", "step2", "step-2", "missing");
  }

  @Test
  void a_restore_to_a_time_does_not_silently_end_before_a_future_commit() {
    var now = world.simulation.env("target").clock().wall();
    assertThatThrownBy(() -> restore("step0", now)).hasMessageContaining("has the future time");
  }

  @Test
  void the_error_names_the_commit_of_a_time_before_a_step_back() {
    var time = world.simulation.env("target").clock().wall();
    world.runFor(Duration.ofSeconds(1));
    for (int hours : List.of(-2, 2)) {
      world.simulation.clock("n").jumpWall(Duration.ofHours(hours));
      BackupTest.write(world, 2);
    }
    world.runFor(BackupTest.LONG);
    assertThatThrownBy(() -> restore("step-2", time))
        .hasMessageContainingAll("jumped by -7200 s before commit 4", "it is commit 3");
  }

  private void restore(String backup, Instant time) {
    new RestoreJob(
            world.folder(StoreWorld.BACKUPS),
            backup,
            LogArchive.of(world.folder("archive")),
            RestoreTarget.time(time),
            (_, _) -> {})
        .run(world.simulation.env("target"), _ -> {});
  }
}
