package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.ContentHash;
import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.backup.repository.ChainWriter;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.RestoreProof;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ScheduleEvidenceTest {
  private static final HistoryIds IDS = new HistoryIds(1, 2, 3, false);

  private final ScheduledCluster world = scheduled(IDS, 300);

  private static ScheduledCluster scheduled(HistoryIds ids, long uploadMillis) {
    var world = new ScheduledCluster(1, null);
    world.cluster.ids = ids;
    world.schedule = new BackupSchedule("test", 1_000_000, 1_000_000, uploadMillis, 1, 0, false);
    world.run(2000, () -> world.cluster.put(1));
    idle(world, 1000);
    return world;
  }

  private static void idle(ScheduledCluster world, int millis) {
    world.run(millis, () -> {});
  }

  @Test
  void a_vanished_repository_fails_until_it_returns_also_for_a_new_leader() {
    for (var each : List.of(world, scheduled(IDS, 0))) {
      var backup = each.state.current();
      long lost = each.cluster.now();
      var mount = each.unmount();
      idle(each, 3000);
      assertThat(each.state.error()).contains("is gone");
      each.changeLeader(0);
      each.run(3000);
      assertThat(each.state.error()).contains("is gone");
      assertThat(each.state.savedMillis()).isLessThanOrEqualTo(lost);
      assertThatThrownBy(each.repository::backups).hasMessageContaining("no backup repository");

      mount.run();
      idle(each, 11_000);
      assertThat(each.state.error()).isEmpty();
      assertThat(each.repository.backups()).containsExactly(backup);
    }
    assertThat(world.at(RestorePoint.LATEST).cut())
        .isEqualTo(world.cluster.at(world.cluster.now()));
  }

  @Test
  void another_repository_at_the_target_needs_an_adoption() {
    var _ = world.unmount();
    OwnerClaims.of(world.repository, false).take(ModelCluster.ID, world.cluster.identity());
    idle(world, 2000);
    assertThat(world.state.error()).contains("not the same as before");

    world.schedule = new BackupSchedule("test", 1_000_000, 1_000_000, 300, 2, 0, true);
    idle(world, 2000);
    assertThat(world.state.error()).isEmpty();
    assertThat(world.repository.backups()).containsExactly(world.state.current());
  }

  @Test
  void a_repository_passes_only_to_a_cluster_that_was_restored_from_its_owner() {
    var rebuilt = new HistoryIds(9, 9, 9, true);
    var backups = List.of(world.state.current());
    assertThatThrownBy(() -> take(world, rebuilt, List.of())).hasMessageContaining("--adopt");
    take(world, rebuilt, backups);
    assertThatThrownBy(() -> take(world, IDS, backups)).hasMessageContaining("--adopt");
    idle(world, 1000);
    assertThat(world.state.error()).contains("another cluster");
  }

  @Test
  void a_repository_without_ids_passes_only_to_an_upgraded_cluster() {
    var old = scheduled(HistoryIds.NONE, 300);
    assertThat(old.state.isExtended()).isFalse();
    assertThatThrownBy(() -> take(old, IDS, List.of())).hasMessageContaining("--adopt");
    old.cluster.ids = new HistoryIds(5, 5, 5, true);
    idle(old, 2000);
    assertThat(old.state.error()).isEmpty();
    assertThat(old.repository.backups()).hasSize(2);
    assertThat(old.repository.gaps()).isEmpty();
  }

  private static void take(ScheduledCluster of, HistoryIds ids, List<String> backups) {
    OwnerClaims.of(of.repository, false)
        .take(ModelCluster.ID, new SourceIdentity(ids, backups, 0, List.of()));
  }

  @Test
  void no_backup_continues_on_another_history_or_ahead_of_its_source() {
    for (var replace :
        List.<Runnable>of(
            () -> world.cluster.ids = IDS.renewAll(1), () -> world.cluster.forgetAll(1))) {
      var old = world.state.current();
      var cut = world.at(RestorePoint.LATEST).cut();
      replace.run();
      world.cluster.put(1);
      idle(world, 2000);
      assertThat(world.repository.summary(old).last().cut()).isEqualTo(cut);
      assertThat(world.at(RestorePoint.LATEST).cut())
          .isEqualTo(world.cluster.at(world.cluster.now()));
    }
    assertThat(world.state.evidence().gaps()).hasSize(2);
  }

  @Test
  void a_deposed_leader_hides_no_write() {
    world.cluster.stale = world.cluster.at(world.cluster.now());
    world.run(1000);
    long saved = world.state.savedMillis();
    assertThat(world.at(saved).cut().contains(world.cluster.at(saved - 1))).isTrue();
  }

  @Test
  void a_keyspace_that_came_and_went_during_an_outage_is_a_gap_of_its_own() {
    var mount = world.unmount();
    idle(world, 1000);
    long shard = world.cluster.add();
    long during = world.cluster.now();
    idle(world, 1000);
    world.cluster.drop(shard);
    mount.run();
    idle(world, 4000);
    assertThat(world.at(during).gap()).isPresent();
    assertThat(world.at(during).gap("k5")).isPresent();
    assertThat(world.at(during).gap("k4")).isEmpty();
  }

  @Test
  void the_hash_of_a_new_keyspace_survives_a_failure_of_the_target_at_any_moment() {
    for (int millis = 0; millis < 700; millis += 20) {
      var each = scheduled(IDS, 300);
      long shard = each.cluster.add();
      idle(each, millis);
      var mount = each.unmount();
      idle(each, 1000);
      mount.run();
      idle(each, 12_000);
      assertThat(each.at(RestorePoint.LATEST).history().hash(shard))
          .as("%d ms", millis)
          .isPresent();
    }
  }

  @Test
  void a_late_index_of_an_old_leader_does_not_hide_a_confirmed_one() {
    var old =
        ChainWriter.resume(
            OwnerClaims.of(world.repository, false), world.state.current(), 1000, true);
    world.cluster.put(1);
    idle(world, 1000);
    for (int i = 0; i < 5; i++) {
      old.commit(old.index().cut(), world.cluster.now());
    }
    assertThat(world.at(RestorePoint.LATEST).cut())
        .isEqualTo(world.cluster.at(world.cluster.now()));
  }

  @Test
  void changed_shards_get_new_hashes() {
    var early = world.at(RestorePoint.LATEST);
    assertThat(early.atHashes().cut().of(1)).isLessThan(early.cut().of(1));
    idle(world, 60_000);
    assertThat(world.at(RestorePoint.LATEST).history().hash(1))
        .map(ContentHash::position)
        .contains(early.cut().of(1));
  }

  @Test
  void a_failed_proof_is_an_error_and_keeps_older_backups() {
    world.prover =
        (_, _, reply) -> reply.failed(new ConcordException(ErrorCode.BACKUP_DAMAGED, "other keys"));
    world.schedule = new BackupSchedule("test", 1000, 0, 300, 1, 1000, false);
    idle(world, 4000);
    assertThat(world.state.error()).contains("trial restore", "other keys");
    assertThat(world.repository.backups()).hasSizeGreaterThan(3);

    world.prover = (_, id, reply) -> reply.done(new RestoreProof(world.cluster.now(), id, 1, 4, 4));
    idle(world, 2000);
    assertThat(world.state.error()).isEmpty();
    assertThat(world.state.evidence().proof().comparedShards()).isEqualTo(4);
    assertThat(world.repository.backups()).hasSizeLessThan(3);
  }

  @Test
  void a_proof_without_keys_is_repeated_each_hour() {
    var proofs = new ArrayList<String>();
    world.prover =
        (_, id, reply) -> {
          int keys = proofs.size();
          proofs.add(id);
          reply.done(new RestoreProof(world.cluster.now(), id, keys, 4, 4));
        };
    long week = Duration.ofDays(7).toMillis();
    world.schedule = new BackupSchedule("test", week, week, 300, 1, week, false);
    var counts = new ArrayList<Integer>();
    for (int minutes : List.of(0, 59, 2, 120)) {
      world.simulation.clock("leader").jumpWall(Duration.ofMinutes(minutes));
      idle(world, 2000);
      counts.add(proofs.size());
    }
    assertThat(counts).as("the second proof has a key").containsExactly(1, 1, 2, 2);
  }

  @Test
  void a_proof_without_keys_is_repeated_for_the_next_full_backup() {
    var proofs = new ArrayList<String>();
    world.prover =
        (_, id, reply) -> {
          reply.done(new RestoreProof(world.cluster.now(), id, proofs.size(), 4, 4));
          proofs.add(id);
        };
    long week = Duration.ofDays(7).toMillis();
    for (int request = 1; request <= 3; request++) {
      world.schedule = new BackupSchedule("test", week, week, 300, request, week, false);
      idle(world, 3000);
    }
    assertThat(world.repository.backups()).hasSize(3).startsWith(proofs.toArray(String[]::new));
    assertThat(proofs).as("the second proof has a key").hasSize(2);
  }

  @Test
  void a_lost_object_causes_a_new_backup_also_for_a_new_leader() {
    for (var each : List.of(world, scheduled(IDS, 0))) {
      for (int leaders = 0; leaders < 2; leaders++) {
        var damaged = each.state.current();
        each.store.delete(damaged + "/data-0-000000000");
        if (leaders > 0) {
          each.changeLeader(0);
        }
        idle(each, 6000);
        assertThat(each.state.current()).isNotEmpty().isNotEqualTo(damaged);
        each.restore(each.at(RestorePoint.LATEST));
      }
    }
  }

  @Test
  void an_emptied_object_causes_a_new_backup() {
    for (var each : List.of(world, scheduled(IDS, 0))) {
      var damaged = each.state.current();
      each.store.put(damaged + "/data-0-000000000", Bytes.EMPTY);
      idle(each, 6000);
      assertThat(each.state.current()).isNotEmpty().isNotEqualTo(damaged);
      each.restore(each.at(RestorePoint.LATEST));
    }
  }
}
