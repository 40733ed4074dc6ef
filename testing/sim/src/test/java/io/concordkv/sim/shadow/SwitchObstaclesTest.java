package io.concordkv.sim.shadow;

import static io.concordkv.sim.shadow.ScriptedMigration.isFenced;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.shadow.ReplicatorEpoch;
import io.concordkv.shadow.SwitchRequest;
import io.concordkv.sim.shadow.ScriptedMigration.Step;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Each reason for which a switch must leave the clients where they are.
@Tag("heavy")
final class SwitchObstaclesTest {
  private static final Duration MAX_PAUSE = Duration.ofSeconds(30);

  @AutoClose private final ScriptedMigration migration = new ScriptedMigration();
  private final MigrationWorld world = migration.world;
  private final EtcdModel etcd = migration.etcd();

  private static AlarmMember alarm(AlarmType type, long member) {
    return AlarmMember.newBuilder().setAlarm(type).setMemberID(member).build();
  }

  /// An obstacle of the comparison must not even pause the writes.
  private void assertRefused(Step step, String reason) {
    assertThat(migration.switchOver(MAX_PAUSE)).contains(reason);
    migration.await(() -> world.report().getPhase() == Phase.FOLLOWING);
    assertThat(world.isOpen()).isFalse();
    assertThat(etcd.alarms).noneMatch(alarm -> alarm.getMemberID() > Integer.MAX_VALUE);
    assertThat(migration.story.stream().anyMatch(line -> line.contains("raises CORRUPT")))
        .isEqualTo(step != Step.COMPARISON);
  }

  private void requireLogins(
      ReplicatorEpoch term, boolean inEtcd, boolean inKeyspace, boolean copied) {
    term.edit(report -> report.setEtcdRequiresLogin(inEtcd));
    migration.shown = status -> status.setAuthEnabled(inKeyspace).setCopiesUsers(copied);
  }

  @ParameterizedTest
  @EnumSource
  void a_difference_prevents_the_switch(Step step) {
    migration.at(step, term -> term.difference("a key differs"));
    assertRefused(step, "the keyspace and etcd differ");
  }

  @Test
  void an_alarm_of_the_keyspace_prevents_the_switch() {
    migration.keyspaceAlarms.add(alarm(AlarmType.NOSPACE, 1));
    assertRefused(Step.COMPARISON, "the keyspace has the alarm NOSPACE");
    migration.keyspaceAlarms.clear();
    migration.at(Step.COUNTS, _ -> migration.keyspaceAlarms.add(alarm(AlarmType.NOSPACE, 1)));
    assertRefused(Step.COUNTS, "the keyspace has the alarm NOSPACE");
  }

  @Test
  void a_corrupt_etcd_prevents_the_switch_and_keeps_its_alarm() {
    var own = alarm(AlarmType.CORRUPT, etcd.members.getFirst().id);
    etcd.setAlarm(own, true);
    assertRefused(Step.COMPARISON, "etcd has the alarm CORRUPT");
    assertThat(etcd.alarms).containsExactly(own);
  }

  @ParameterizedTest
  @CsvSource({
    "COMPARISON,     true,  false, the keyspace would admit everybody",
    "LAST_ALIGNMENT, true,  false, the keyspace would admit everybody",
    "COMPARISON,     false, true,  etcd no longer requires a login",
  })
  void different_logins_prevent_the_switch(
      Step step, boolean inEtcd, boolean inKeyspace, String reason) {
    migration.at(step, term -> requireLogins(term, inEtcd, inKeyspace, true));
    assertRefused(step, reason);
  }

  @ParameterizedTest
  @CsvSource({"true, true", "false, false"})
  void a_keyspace_with_logins_may_copy_those_of_etcd_or_have_its_own(
      boolean inEtcd, boolean copied) {
    migration.at(Step.LAST_ALIGNMENT, term -> requireLogins(term, inEtcd, true, copied));
    migration.switchOver();
  }

  @ParameterizedTest
  @CsvSource({"true, OK", "false, etcd would admit everybody"})
  void a_rollback_needs_logins_in_etcd_if_the_keyspace_has_them(boolean inEtcd, String result) {
    migration.switchOver();
    migration.reverse();
    migration.at(Step.COMPARISON, term -> requireLogins(term, inEtcd, true, false));
    assertThat(
            migration.run(
                migration.etcd(),
                (operator, _) -> new SwitchRequest(operator, MAX_PAUSE, false).rollBack()))
        .contains(result);
    assertThat(world.isOpen()).isNotEqualTo(inEtcd);
  }

  @Test
  void a_fence_that_somebody_disarms_ends_the_switch() {
    migration.at(
        Step.LAST_ALIGNMENT,
        _ -> List.copyOf(etcd.alarms).forEach(each -> etcd.setAlarm(each, false)));
    assertRefused(Step.LAST_ALIGNMENT, "somebody has disarmed the alarm");
  }

  @Test
  void a_revision_after_the_last_one_ends_the_switch() {
    migration.at(Step.LAST_ALIGNMENT, _ -> etcd.put("late"));
    assertRefused(Step.LAST_ALIGNMENT, "etcd has changed after the revision");
  }

  @Test
  void the_replicator_lifts_its_fence_if_the_keyspace_fails_and_the_switch_stays_aborted() {
    migration.at(Step.COUNTS, _ -> world.simulation.world().post(world.site::stop));
    var _ = migration.switchOver(MAX_PAUSE);
    migration.await(() -> etcd.alarms.isEmpty());
    assertThat(migration.story).anyMatch(line -> line.contains("raises CORRUPT"));

    world.site.start();
    migration.await(() -> world.report().getPhase() == Phase.FOLLOWING);
    assertThat(world.isOpen()).isFalse();
  }

  /// The next replicator takes over after 5 s.
  @ParameterizedTest
  @CsvSource({"4, false", "30, true"})
  void the_pause_under_a_dead_replicator_counts(int maxPauseSeconds, boolean completed) {
    migration.at(Step.COUNTS, _ -> world.simulation.world().post(migration::replaceReplicator));
    var _ = migration.switchOver(Duration.ofSeconds(maxPauseSeconds));
    migration.await(() -> world.isOpen() || world.report().getPhase() == Phase.FOLLOWING);
    assertThat(world.isOpen()).isEqualTo(completed);
    assertThat(isFenced(etcd)).isEqualTo(completed);
  }

  @Test
  void a_change_of_the_copied_users_after_the_switch_is_a_loss() {
    migration.shown = status -> status.setCopiesUsers(true);
    migration.at(Step.COUNTS, term -> term.edit(report -> report.setEtcdUsers("[]")));
    migration.switchOver();
    world.simulation.runFor(Duration.ofSeconds(20));
    assertThat(world.report().getLossesList()).isEmpty();

    etcd.roles.add("new");
    migration.await(() -> world.report().toString().contains("the users of etcd have changed"));
  }

  @Test
  void a_switch_succeeds_if_the_fence_was_proven_until_etcd_stopped() {
    migration.switchOver();
    world.simulation.runFor(Duration.ofSeconds(10));
    etcd.members.forEach(EtcdModel.Server::stop);
    assertThat(
            migration.run(
                etcd,
                (operator, old) ->
                    new SwitchRequest(operator, MAX_PAUSE, false).switchOver(null, old::probe)))
        .isEqualTo("OK");
  }
}
