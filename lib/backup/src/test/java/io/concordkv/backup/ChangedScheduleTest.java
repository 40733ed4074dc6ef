package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.RestoreProof;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Changes each setting of a running schedule alone. A new component needs a case here.
final class ChangedScheduleTest {
  private static final long LONG_MILLIS = 3_600_000;

  private final ScheduledCluster world = new ScheduledCluster(1, null);
  private long every = LONG_MILLIS;
  private long keep = LONG_MILLIS;
  private long upload = 300;
  private long requested = 1;
  private long prove;

  /// The name never changes. An adoption comes with a request: see [ScheduleEvidenceTest].
  static Stream<String> settings() {
    return Stream.of(BackupSchedule.class.getRecordComponents())
        .map(component -> component.getName())
        .filter(name -> !List.of("name", "adopts").contains(name));
  }

  @ParameterizedTest
  @MethodSource("settings")
  void a_setting_takes_effect_without_a_new_leader(String setting) {
    world.cluster.ids = new HistoryIds(1, 2, 3, false);
    run(3);
    assertThat(backups()).isOne();
    switch (setting) {
      case "everyMillis" -> checkSwitch(on -> every = on ? 2000 : LONG_MILLIS, this::backups);
      case "uploadMillis" -> {
        checkSwitch(
            on -> upload = on ? 300 : LONG_MILLIS, () -> world.at(RestorePoint.LATEST).cut());
        checkSwitch(on -> upload = on ? 300 : 0, () -> world.at(RestorePoint.LATEST).cut());
      }
      case "proveMillis" -> {
        var proofs = new AtomicInteger();
        world.prover =
            (_, id, reply) ->
                reply.done(
                    new RestoreProof(world.cluster.now(), id, proofs.incrementAndGet(), 4, 4));
        checkSwitch(on -> prove = on ? 1000 : 0, proofs::get);
      }
      case "requestedMillis" -> {
        requestBackup();
        assertThat(backups()).isEqualTo(2);
      }
      case "keepMillis" -> {
        // Pruning follows each backup.
        requestBackup();
        keep = 0;
        requestBackup();
        assertThat(backups()).isOne();
        keep = LONG_MILLIS;
        requestBackup();

        assertThat(backups()).isEqualTo(2);
      }
      default -> throw new AssertionError("the setting needs a case");
    }
  }

  private void run(int seconds) {
    world.schedule = new BackupSchedule("test", every, keep, upload, requested, prove, false);
    world.cluster.put(1);
    world.run(seconds * 1000, () -> {});
  }

  private int backups() {
    return world.repository.backups().size();
  }

  private void requestBackup() {
    requested++;
    for (int seconds = 0; world.state.requestedMillis() != requested; seconds++) {
      assertThat(seconds).as("seconds until the backup").isLessThan(30);
      run(1);
    }
    run(2);
  }

  /// Checks that `progress` changes exactly while the setting is on.
  private void checkSwitch(Consumer<Boolean> setting, Supplier<Object> progress) {
    for (boolean on : List.of(true, false, true)) {
      setting.accept(on);
      run(3);
      var before = progress.get();
      run(4);
      assertThat(!progress.get().equals(before))
          .as("progress under %s", world.schedule)
          .isEqualTo(on);
    }
  }
}
