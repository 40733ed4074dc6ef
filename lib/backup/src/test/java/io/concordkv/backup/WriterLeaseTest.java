package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RepositoryClaim;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.repository.WriterLease;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.ScheduleRunner;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A second cluster with the ids and the schedule of the owner uses the same repository.
final class WriterLeaseTest {
  private static final String REFUSAL = "another copy of this cluster";

  private final ScheduledCluster owner = new ScheduledCluster(1, null);
  private final Env env = owner.simulation.env("clone");

  private final class Clone {
    final ModelCluster cluster = new ModelCluster(env);
    final ScheduleRunner runner;
    BackupSchedule schedule = owner.schedule;
    TargetState state;

    Clone(TargetState copied) {
      state = copied;
      cluster.ids = owner.cluster.ids;
      var worker = new RepositoryWorker(env, env.workers(), owner.repository);
      runner =
          new ScheduleRunner(
              worker,
              _ -> cluster,
              ModelCluster.ID,
              schedule,
              copied,
              ScheduledCluster.newHost(env));
    }

    void sweep() {
      state = runner.sweep(schedule, cluster.identity(), null, state);
    }

    /// Runs while the owner does nothing.
    void runAlone(int millis) {
      for (int i = 0; i < millis; i += 20) {
        sweep();
        owner.simulation.runFor(Duration.ofMillis(20));
      }
    }
  }

  @BeforeEach
  void start() {
    owner.cluster.ids = new HistoryIds(2, 2, 2, false);
    owner.schedule = new BackupSchedule("test", 1_000_000, 1_000_000, 300, 1, 0, false);
    owner.run(700, () -> owner.cluster.put(1));
  }

  private void assertOwnerContinues(Clone clone) {
    var backup = owner.state.current();
    owner.cluster.put(1);
    owner.run(5000, clone::sweep);
    assertThat(clone.state.error()).contains(REFUSAL, backup, "--adopt");
    assertThat(owner.state.error()).isEmpty();
    assertThat(owner.repository.backups()).containsExactly(backup);
    assertThat(owner.at(RestorePoint.LATEST).cut())
        .isEqualTo(owner.cluster.at(owner.cluster.now()));
  }

  @Test
  void a_clone_with_the_newest_token_is_refused_while_the_owner_runs() {
    assertOwnerContinues(new Clone(owner.state));
  }

  @Test
  void a_clone_stays_refused_without_the_owner_and_prunes_nothing() {
    var old = owner.state;
    owner.schedule = new BackupSchedule("test", 1_000_000, 1_000_000, 300, 2, 0, false);
    owner.run(2000, () -> {});
    assertThat(owner.repository.backups()).hasSize(2);
    for (int start = 0; start < 2; start++) {
      var clone = new Clone(old);
      clone.schedule = new BackupSchedule("test", 1000, 0, 300, 1, 0, false);
      clone.runAlone(5000);
      clone.runner.stop(false);
      old = clone.state;
      assertThat(old.error()).contains(REFUSAL);
      assertThat(owner.repository.backups()).hasSize(2);
    }
  }

  @Test
  void a_new_schedule_of_a_clone_does_not_replace_a_running_one() {
    assertOwnerContinues(new Clone(TargetState.NONE));
  }

  @Test
  void a_new_schedule_of_a_copy_is_refused_while_the_owner_is_down() {
    var old = owner.state;
    owner.run(2000, () -> {});
    for (var copied : List.of(old, TargetState.NONE)) {
      var clone = new Clone(copied);
      clone.runAlone(10_000);
      assertThat(clone.state.error()).contains(REFUSAL, old.current());
      clone.runner.stop(true);
    }
    assertThat(owner.repository.backups()).containsExactly(old.current());
  }

  @Test
  void a_schedule_that_ends_just_after_a_restart_can_be_created_again() {
    var restarted = new Clone(owner.state);
    restarted.runAlone(100);
    restarted.runner.stop(true);
    var again = new Clone(TargetState.NONE);
    again.runAlone(3000);
    assertThat(again.state.error()).isEmpty();
    assertThat(owner.repository.backups()).hasSize(2);
  }

  @Test
  void an_adoption_starts_a_new_backup_and_stops_the_previous_writer() {
    var clone = new Clone(owner.state);
    var old = owner.state.current();
    owner.run(2000, clone::sweep);
    clone.schedule = new BackupSchedule("test", 1_000_000, 1_000_000, 300, 2, 0, true);
    owner.run(1000, clone::sweep);
    var cut = owner.repository.summary(old).last().cut();
    owner.cluster.put(1);
    owner.run(2000, clone::sweep);

    assertThat(clone.state.error()).isEmpty();
    assertThat(owner.repository.backups()).containsExactly(old, clone.state.current());
    assertThat(owner.state.error()).contains(REFUSAL);
    assertThat(owner.repository.summary(old).last().cut()).isEqualTo(cut);
  }

  @Test
  void a_restored_cluster_gets_the_repository_only_after_the_owner_has_stopped() {
    var drill =
        new SourceIdentity(
            new HistoryIds(8, 8, 8, false), List.of(owner.state.current()), 0, List.of());
    var claim =
        RepositoryClaim.unfenced(
            owner.repository, () -> env.clock().wall().toEpochMilli(), false, false);
    assertThatThrownBy(() -> claim.take(ModelCluster.ID, drill))
        .hasMessageContaining("still writing");
    owner.simulation.runFor(Duration.ofSeconds(31));
    claim.take(ModelCluster.ID, drill);
  }

  @Test
  void of_two_simultaneous_renewals_only_the_first_succeeds() {
    long token = owner.state.count();
    var first = new WriterLease(owner.repository, token, WriterLease.Takeover.NEVER);
    // The second writer takes the random bytes for its id between its read and its write.
    var racing =
        new Repository(
            owner.store,
            null,
            count -> {
              assertThat(first.renew(token + 2, 2, 0, 1000, "")).isTrue();
              return env.entropy(count);
            });
    var second = new WriterLease(racing, token, WriterLease.Takeover.NEVER);
    assertThat(second.renew(token + 4, 2, 0, 1000, "")).isFalse();
    assertThatThrownBy(() -> second.look(0)).hasMessageContaining(REFUSAL);
    assertThat(first.look(0).token()).isEqualTo(token + 2);
  }

  @Test
  void a_takeover_needs_a_higher_token_than_that_of_the_last_writer() {
    var lease = new WriterLease(owner.repository, 0, WriterLease.Takeover.ALWAYS);
    long token = lease.look(2).token();
    assertThat(lease.renew(token, 2, 0, 1000, "")).isFalse();
    assertThat(lease.renew(token + 1, 2, 0, 1000, "")).isTrue();
  }

  @Test
  void a_missing_or_damaged_lease_needs_no_operator() {
    var backup = owner.state.current();
    for (var harm :
        List.<Runnable>of(
            () -> owner.store.delete("WRITER"), () -> owner.store.put("WRITER", Bytes.of("x")))) {
      var copied = owner.state;
      harm.run();
      owner.changeLeader(0);
      assertOwnerContinues(new Clone(copied));
      assertThat(owner.state.current()).isEqualTo(backup);
    }
  }
}
