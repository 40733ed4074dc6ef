package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.copy.CopyJob;
import io.concordkv.backup.job.BackupUpload;
import io.concordkv.backup.job.RepositoryDestination;
import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.repository.RepositoryClaim;
import io.concordkv.backup.repository.SingleSaveCheck;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.Bytes;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class SingleSaveCheckTest {
  private static final String REFUSAL = "another copy of this cluster";

  private final ScheduledCluster owner = new ScheduledCluster(1, null);

  @BeforeEach
  void start() {
    owner.cluster.ids = new HistoryIds(2, 2, 2, false);
    owner.schedule = new BackupSchedule("test", 1_000_000, 1_000_000, 300, 1, 0, false);
    owner.run(700, () -> owner.cluster.put(1));
  }

  private static List<SingleSaveCheck.Schedule> schedules(TargetState state) {
    return List.of(
        new SingleSaveCheck.Schedule(state.count(), "elsewhere", List.of(state.current())));
  }

  /// The error of a claim; empty: none.
  private String claim(Supplier<List<SingleSaveCheck.Schedule>> schedules, boolean ownerRuns) {
    return claim(
        new SingleSaveCheck(
            schedules,
            List::of,
            pause -> owner.run(ownerRuns ? (int) pause.toMillis() : 0, () -> {})));
  }

  private String claim(SingleSaveCheck check) {
    try {
      RepositoryClaim.ofSingleBackup(owner.repository, () -> 0, check, false, false)
          .take(ModelCluster.ID, owner.cluster.identity());
      return "";
    } catch (BackupException refused) {
      return refused.reason();
    }
  }

  @Test
  void only_the_cluster_with_the_token_saves_beside_a_schedule() {
    owner.run(1500, () -> {});
    var copied = owner.state;
    owner.run(1500, () -> {});
    assertThat(claim(() -> schedules(owner.state), true)).isEmpty();
    assertThat(claim(() -> schedules(copied), true)).contains(REFUSAL, "--adopt");
    assertThat(claim(() -> schedules(copied), false)).contains(REFUSAL);
  }

  @Test
  void a_cluster_without_a_schedule_is_refused_only_while_the_writer_runs() {
    assertThat(claim(List::of, true)).contains(REFUSAL);
    assertThat(claim(List::of, false)).isEmpty();
  }

  @Test
  void a_cluster_that_lacks_saved_writes_needs_an_adoption() {
    assertThat(save(false)).isEmpty();
    owner.cluster.forgetAll(1);
    var backups = owner.repository.backups();
    assertThat(save(false)).contains(backups.getLast(), "has writes that this cluster lacks");
    assertThat(owner.repository.backups()).isEqualTo(backups);
    assertThat(save(true)).isEmpty();
    assertThat(save(false)).isEmpty();
  }

  @Test
  void a_recorded_backup_keeps_out_the_clusters_with_an_older_record() {
    assertThat(save(false)).isEmpty();
    var first = owner.repository.backups().getLast();
    SingleSaveCheck.noteRecorded(owner.repository, first);
    assertThat(claimAfter()).contains(REFUSAL, first);
    assertThat(claimAfter(first)).isEmpty();

    // The command of the second backup is killed before its record.
    assertThat(save(false, first)).isEmpty();
    assertThat(claimAfter(first)).isEmpty();
    var second = owner.repository.backups().getLast();
    SingleSaveCheck.noteRecorded(owner.repository, second);
    assertThat(claimAfter(first, second, "0-slow")).isEmpty();
    assertThat(claimAfter(first)).contains(REFUSAL, second);
    assertThat(claimAfter(first, "9-elsewhere")).contains(REFUSAL);
    assertThat(claimAfter("9-elsewhere")).as("all earlier records are forgotten").isEmpty();

    owner.store.put("RECORDED", Bytes.of("damaged"));
    assertThat(claimAfter(first)).isEmpty();
  }

  private String claimAfter(String... recorded) {
    return claim(
        new SingleSaveCheck(() -> schedules(owner.state), () -> List.of(recorded), _ -> {}));
  }

  private String save(boolean adopts, String... recorded) {
    var claim =
        RepositoryClaim.ofSingleBackup(
            owner.repository,
            () -> 0,
            new SingleSaveCheck(() -> schedules(owner.state), () -> List.of(recorded), _ -> {}),
            adopts,
            false);
    var upload =
        new BackupUpload(
            owner.worker.env(),
            owner.cluster,
            RepositoryDestination.create(owner.worker, 1000, claim, List.of()),
            new CopyJob.Options(Duration.ofMillis(50), Duration.ZERO, 2, List.of()),
            false);
    assertThat(
            owner.simulation.runUntil(
                () -> upload.saved() != null || upload.problem(Duration.ZERO) != null,
                Duration.ofMinutes(1)))
        .isTrue();
    var problem = upload.problem(Duration.ZERO);
    upload.stop(false, () -> {});
    return problem == null ? "" : String.valueOf(problem.getMessage());
  }
}
