package io.concordkv.sim.shadow;

import static io.concordkv.sim.shadow.ScriptedMigration.isFenced;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.shadow.ForcedRollback;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A forced rollback loses writes, so it must reach only the etcd that the operator means.
@Tag("heavy")
final class ForcedRollbackTest {
  @AutoClose private final ScriptedMigration migration = new ScriptedMigration();
  private final MigrationWorld world = migration.world;
  private final EtcdModel old = migration.etcd();

  private String force(EtcdModel target, boolean liftsFence, boolean differs) {
    world.forced = true;
    return migration.run(
        target,
        (operator, etcd) -> new ForcedRollback(operator, etcd, liftsFence, _ -> differs).run());
  }

  private void assertSaid(String words) {
    assertThat(migration.story).anyMatch(line -> line.contains(words));
  }

  @Test
  void it_changes_nothing_before_a_switch_or_in_another_etcd() {
    assertThat(force(old, true, false)).contains("the clients still use etcd");
    migration.switchOver();
    var other = world.addCluster(List.of());
    assertThat(force(other, true, false)).contains("another cluster");
    assertThat(List.of(old.roles, other.roles)).allMatch(List::isEmpty);
    assertThat(world.isOpen()).isTrue();
  }

  @Test
  void the_old_etcd_needs_consent_to_lift_its_fence() {
    migration.switchOver();
    assertThat(force(old, false, false))
        .contains("this etcd is fenced, so it lacks", "--lift-fence");
    assertThat(isFenced(old)).isTrue();
    assertThat(world.isOpen()).isTrue();

    var _ = force(old, true, false);
    assertThat(old.alarms).isEmpty();
    assertThat(world.isOpen()).isFalse();
  }

  @Test
  void during_reverse_replication_the_old_etcd_is_an_explicit_choice() {
    migration.switchOver();
    migration.reverse();
    old.members.forEach(EtcdModel.Server::start);
    assertThat(force(old, false, false)).contains("another cluster");
    assertThat(world.isOpen()).isTrue();

    var _ = force(old, true, false);
    assertThat(migration.etcd()).isSameAs(old);
    assertThat(world.isOpen()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"false, OK", "true, INCOMPLETE"})
  void it_succeeds_only_if_etcd_has_the_same_history(boolean differs, String result) {
    migration.switchOver();
    migration.reverse();
    migration.await(
        () -> world.acknowledged.keySet().stream().anyMatch(key -> key.startsWith("k")));
    world.forced = true;
    world.simulation.runFor(Duration.ofSeconds(10));
    assertThat(force(migration.etcd(), false, differs)).startsWith(result);
    assertThat(migration.etcd().roles).hasSize(1);
    assertThat(world.isOpen()).isFalse();
    assertSaid("The keyspace is closed");
  }

  @Test
  void without_the_keyspace_it_lifts_only_fences_and_the_replicator_later_reports_both_stores() {
    migration.switchOver();
    var full = AlarmMember.newBuilder().setAlarm(AlarmType.NOSPACE).setMemberID(1L << 40).build();
    old.setAlarm(full, true);
    world.site.stop();

    assertThat(force(old, false, false)).contains("unless that is the ID of a removed member");
    assertThat(force(old, true, false)).startsWith("UNKNOWN").contains("an alarm of its own");
    assertThat(old.alarms).containsExactly(full);
    assertSaid("This command disarms the alarm");

    old.setAlarm(full, false);
    assertThat(force(old, true, false)).contains("the keyspace is not closed");
    assertSaid("the record of an earlier forced rollback");

    world.site.start();
    migration.await(() -> world.report().getLossesCount() > 0);
    assertThat(isFenced(old)).as("the clients may use this etcd").isFalse();
  }

  @Test
  void it_asks_first_and_lifts_the_fence_only_when_no_replicator_can_write() {
    migration.switchOver();
    migration.consents = false;
    assertThat(force(old, true, false)).contains("declined", "which is at revision");
    assertThat(old.roles).isEmpty();
    assertThat(world.isOpen()).isTrue();

    migration.consents = true;
    long startNanos = world.simulation.nanos();
    var _ = force(old, true, false);
    assertThat(Duration.ofNanos(world.simulation.nanos() - startNanos))
        .isGreaterThanOrEqualTo(Duration.ofSeconds(5));
  }

  @Test
  void a_return_to_the_old_etcd_that_the_keyspace_has_missed_is_a_loss_and_stays_unfenced() {
    migration.switchOver();
    migration.reverse();
    world.site.stop();
    old.members.forEach(EtcdModel.Server::start);
    assertThat(force(old, true, false)).startsWith("INCOMPLETE");

    world.site.start();
    migration.await(() -> world.report().toString().contains("both could accept writes"));
    world.simulation.runFor(Duration.ofSeconds(5));
    assertThat(isFenced(old)).isFalse();
  }

  @Test
  void it_does_not_close_a_shadow_that_has_changed_while_the_operator_was_asked() {
    migration.switchOver();
    // Its next report would restore the id.
    migration.killReplicator();
    migration.whileAsked =
        keyspace ->
            keyspace.update(edit -> {
              edit.report.setId(edit.report.getId() + 1);
              return true;
            });
    assertThat(force(old, true, false)).doesNotStartWith("OK").doesNotStartWith("INCOMPLETE");
    assertThat(world.isOpen()).isTrue();
    assertThat(isFenced(old)).isTrue();
  }
}
