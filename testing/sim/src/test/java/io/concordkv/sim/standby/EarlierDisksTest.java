package io.concordkv.sim.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.store.DirectoryStore;
import io.concordkv.base.env.FileSystem;
import io.concordkv.node.standby.Standby;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A cluster starts on a snapshot of its disk, and goes on with other writes than its copies have.
class EarlierDisksTest {
  private final TwoSites sites = new TwoSites(1 << 20);
  private final SimSite east = sites.east;
  private final SimSite west = sites.west;

  /// Restarts the primary. Returns the task that brings back its present files.
  private Runnable snapshot() {
    east.stop();
    var disk = sites.simulation.disk("east0");
    var saved = new TreeMap<String, byte[]>();
    disk.paths().forEach(path -> saved.put(path, disk.content(path)));
    start();
    return () -> {
      east.stop();
      var files = sites.simulation.env("east0").files();
      disk.paths().forEach(files::delete);
      saved.forEach((path, content) -> {
        try (var file = files.open(path, FileSystem.Mode.CREATE)) {
          file.write(0, ByteBuffer.wrap(content));
          file.sync();
        }
      });
      sites.simulation.kill("east0");
      start();
    };
  }

  private void start() {
    east.start();
    sites.pass(4);
  }

  private void put(String prefix, int count) {
    IntStream.range(0, count).forEach(i -> sites.put(east, "default", prefix + i));
    sites.pass(3);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 5})
  void a_standby_keeps_its_data_and_asks_for_a_decision(int writes) {
    sites.follow(west, 0);
    var rollBack = snapshot();
    put("lost", 2);
    assertThat(sites.run(west, Standby::status).problem()).isEmpty();
    west.stop();
    rollBack.run();
    put("new", writes);
    west.start();
    sites.pass(20);

    assertThat(sites.run(east, Standby::status).problem()).contains("earlier state");
    assertThatThrownBy(() -> sites.run(west, Standby::switchover))
        .hasMessageContaining("earlier state");
    east.stop();
    sites.pass(10);
    sites.failover(west, true);
    assertThat(sites.keys(west, "default")).containsExactly("lost0", "lost1");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 5})
  void a_schedule_names_the_backup_with_the_lost_writes_until_an_adoption(int writes) {
    var target = sites.simulation.env("target");
    var repository = new Repository(new DirectoryStore(target.files()), null, target::entropy);
    connect(repository);
    sites.<Boolean>ask(reply -> TwoSites.node(east).backups().schedule("t", usual -> usual, reply));
    sites.pass(5);
    var rollBack = snapshot();
    connect(repository);
    put("lost", 2);
    sites.pass(15);
    assertThat(repository.backups()).hasSize(1);
    rollBack.run();
    put("new", writes);
    connect(repository);
    sites.pass(15);

    var backups = TwoSites.node(east).backups();
    assertThat(repository.backups()).hasSize(1);
    assertThat(backups.table().state("t").error())
        .contains("has lost writes", repository.backups().getFirst(), "--adopt");
    var adopting = new BackupSchedule("t", 100_000, 100_000, 1000, backups.nowMillis(), 0, true);
    sites.<Boolean>ask(reply -> backups.schedule("t", _ -> adopting, reply));
    sites.pass(5);

    assertThat(repository.backups()).hasSize(2);
    assertThat(TwoSites.node(east).backups().table().state("t").error()).isEmpty();
  }

  private void connect(Repository repository) {
    var env = east.envs().getFirst();
    TwoSites.node(east)
        .backups()
        .connect(Map.of("t", new RepositoryWorker(env, env.workers(), repository)), null);
  }
}
