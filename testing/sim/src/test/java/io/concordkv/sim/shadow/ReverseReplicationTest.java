package io.concordkv.sim.shadow;

import static io.concordkv.sim.shadow.ScriptedMigration.isFenced;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The commands after `concord shadow reverse`.
@Tag("heavy")
final class ReverseReplicationTest {
  @AutoClose private final ScriptedMigration migration = new ScriptedMigration();
  private final MigrationWorld world = migration.world;
  private final EtcdModel old = migration.etcd();

  @Test
  void a_switch_changes_nothing() {
    migration.switchOver();
    migration.reverse();

    assertThat(migration.switchOver(Duration.ofSeconds(30)))
        .startsWith("REFUSED: nothing was changed")
        .contains("concord shadow rollback");
    assertThat(world.isOpen()).isTrue();
  }

  @Test
  void a_replicator_that_cannot_resume_still_fences_the_old_etcd() {
    migration.switchOver();
    migration.reverse();
    migration.killReplicator();
    migration.etcd().put("foreign");
    var _ =
        migration.run(
            migration.etcd(),
            (operator, _) -> {
              var _ =
                  operator
                      .keyspace()
                      .update(edit -> {
                        edit.report.setOpenDifferences(1);
                        return true;
                      });
            });
    old.tampered = true;
    List.copyOf(old.alarms).forEach(alarm -> old.setAlarm(alarm, false));
    old.members.forEach(EtcdModel.Server::start);

    migration.repeatReverse();

    migration.await(() -> isFenced(old));
    assertThat(migration.story).anyMatch(line -> line.contains("keeps running to fence it"));
  }
}
