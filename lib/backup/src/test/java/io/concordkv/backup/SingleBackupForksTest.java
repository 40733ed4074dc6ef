package io.concordkv.backup;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.copy.CopyJob;
import io.concordkv.backup.job.BackupUpload;
import io.concordkv.backup.job.RepositoryDestination;
import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.repository.BackupForks;
import io.concordkv.backup.repository.BackupPruner;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.repository.SingleSaveCheck;
import io.concordkv.base.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Single backups without a common time, which no [SingleSaveCheck] has kept apart.
final class SingleBackupForksTest {
  private final ScheduledCluster world = new ScheduledCluster(1, null);

  @BeforeEach
  void start() {
    world.cluster.ids = new HistoryIds(2, 2, 2, false);
    world.cluster.put(1);
  }

  private String save() {
    return save(false);
  }

  private String save(boolean adopts) {
    world.simulation.runFor(Duration.ofMinutes(1));
    var claim = OwnerClaims.of(world.repository, adopts);
    var upload =
        new BackupUpload(
            world.worker.env(),
            world.cluster,
            RepositoryDestination.create(world.worker, 1000, claim, List.of()),
            new CopyJob.Options(Duration.ofMillis(50), Duration.ZERO, 2, List.of()),
            false);
    assertThat(world.simulation.runUntil(() -> upload.saved() != null, Duration.ofMinutes(1)))
        .isTrue();
    var id = requireNonNull(upload.saved()).id();
    upload.stop(false, () -> {});
    return id;
  }

  /// Saves a cluster that has these records.
  private String saveAfter(String... earlier) {
    world.cluster.put(1);
    var id = save();
    var records = new ArrayList<>(List.of(earlier));
    records.add(id);
    SingleSaveCheck.noteRecorded(world.repository, id, records);
    return id;
  }

  private String problem() {
    return BackupForks.of(world.repository).problem().orElse("");
  }

  private List<String> expired() {
    return new BackupPruner(world.repository, Duration.ZERO, world.cluster.now()).expired();
  }

  private void assertForkUntilAdoption(String one, String other) {
    assertThat(problem()).contains(one, other);
    assertThat(expired()).doesNotContain(one, other);
    assertThatThrownBy(() -> world.at(RestorePoint.LATEST))
        .hasMessageContainingAll(one, other, "with --backup");
    assertThat(RestorePoint.at(world.repository, one, RestorePoint.LATEST).backup()).isEqualTo(one);

    var adoption = save(true);
    var next = saveAfter(adoption);
    assertThat(problem()).isEmpty();
    assertThat(world.at(RestorePoint.LATEST).backup()).isEqualTo(next);
    assertThat(expired()).contains(one, other);
  }

  @Test
  void two_clusters_that_lack_the_record_of_each_other_are_a_fork() {
    var common = saveAfter();
    assertForkUntilAdoption(saveAfter(common), saveAfter(common));
  }

  @Test
  void so_are_the_first_backups_of_two_copies_even_with_other_lineages() {
    var first = saveAfter();
    world.cluster.ids = world.cluster.ids.renewAll(1);
    assertForkUntilAdoption(first, saveAfter());
  }

  @Test
  void so_are_other_keys_at_the_same_position() {
    var first = save();
    world.cluster.keysHash = 1;
    assertForkUntilAdoption(first, save());
  }

  @Test
  void so_is_a_later_backup_with_fewer_writes_from_an_unchecked_writer() {
    var first = save();
    // The next writer gives the repository another id, as if it had saved into one of its own.
    world.store.put("REPOSITORY", headerOfAnotherRepository());
    world.cluster.forgetAll(1);
    assertForkUntilAdoption(first, save());
  }

  private Bytes headerOfAnotherRepository() {
    var other = new ScheduledCluster(2, null);
    OwnerClaims.of(other.repository, false).take(ModelCluster.ID, world.cluster.identity());
    return requireNonNull(other.store.get("REPOSITORY", 0, 1 << 10));
  }

  @Test
  void unrecorded_forgotten_and_concurrent_backups_of_one_cluster_are_no_fork() {
    var first = saveAfter();
    var slow = save();
    var fast = saveAfter(first);
    SingleSaveCheck.noteRecorded(world.repository, slow, List.of(first, fast, slow));
    var _ = save();
    var next = saveAfter(first, fast, slow);
    var _ = saveAfter(next);
    assertThat(problem()).isEmpty();
  }

  @Test
  void a_restore_of_default_and_an_accepted_loss_are_no_fork() {
    var first = saveAfter();
    world.cluster.ids = world.cluster.ids.renewDefault(1);
    world.cluster.keysHash = 1;
    var _ = save();
    world.cluster.forgetAll(1);
    var adoption = save(true);
    var _ = saveAfter(first, adoption);
    assertThat(problem()).isEmpty();
    assertThat(BackupForks.of(world.repository).history()).isEmpty();
  }

  @Test
  void damaged_records_prove_no_fork_and_fail_the_verification() {
    var first = saveAfter();
    var _ = saveAfter();
    world.store.put(first + "/recorded", Bytes.of("damaged"));
    assertThat(problem()).isEmpty();
    assertThatThrownBy(world::verify).hasMessageContaining(first + "/recorded");
  }

  @Test
  void the_description_of_a_fork_names_only_the_newest_branches() {
    var oldest = saveAfter();
    for (int i = 0; i < 11; i++) {
      var _ = saveAfter();
    }
    assertThat(problem()).contains("and 2 earlier").doesNotContain(oldest);
    assertThat(expired()).isEmpty();
  }
}
