package io.concordkv.node.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.env.FileSystem;
import io.concordkv.base.real.RealEnv;
import io.concordkv.node.DataDirectoryLock;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.testkit.PowerCut;
import io.concordkv.testkit.Simulation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RemovedDataTest {
  private static final List<String> DATA =
      List.of("identity", "shards/2/table", "state/table", "wal/segment");

  private static void create(FileSystem files, List<String> paths) {
    for (var path : paths) {
      var directory = path.substring(0, Math.max(0, path.lastIndexOf('/')));
      files.createDirectories(directory);
      files.open(path, FileSystem.Mode.CREATE).close();
      files.syncDirectory(directory);
    }
  }

  @Test
  void a_power_cut_leaves_all_data_in_place_or_a_move_that_the_next_start_completes() {
    int operation = 0;
    for (boolean died = true; died; ) {
      var simulation = new Simulation(++operation);
      var files = simulation.env("n").files();
      create(files, DATA);
      create(files, List.of("fixtures/key", "removed/state/older", "wal/removed/older"));
      simulation.disk("n").powerCutAtOperation(operation);
      try {
        RemovedData.moveAside(files);
        died = false;
      } catch (PowerCut cut) {
        assertThat(operation).isLessThan(500);
      }
      simulation.disk("n").spare();
      simulation.powerCut("n");

      files = simulation.env("n").files();
      RemovedData.resume(files);
      if (MemberIdentity.isSettled(files)) {
        assertThat(simulation.disk("n").paths()).containsAll(DATA);
        RemovedData.moveAside(files);
      }
      MemberIdentity.refuseForeign(files, false);
      assertThat(simulation.disk("n").paths())
          .filteredOn(path -> !path.equals("lock"))
          .containsExactlyInAnyOrder(
              "fixtures/key",
              "removed/identity",
              "removed/shards/2/table",
              "removed/state/table",
              "wal/removed/segment");
    }
    assertThat(operation).isGreaterThan(20);
  }

  @Test
  void only_the_link_to_the_log_is_followed(@TempDir Path directory) throws IOException {
    var files = RealEnv.filesUnder(directory);
    create(files, List.of("data/identity.enc", "disk/segment", "archive/snapshot"));
    Files.createSymbolicLink(directory.resolve("data/wal"), directory.resolve("disk"));
    Files.createSymbolicLink(directory.resolve("data/snapshots"), directory.resolve("archive"));
    RemovedData.moveAside(RealEnv.rawFilesIn(directory.resolve("data")));
    assertThat(files.list("data")).containsExactly("lock", "removed", "wal");
    assertThat(files.list("disk/removed")).containsExactly("segment");
    assertThat(files.list("archive")).containsExactly("snapshot");
  }

  @Test
  void the_data_of_a_member_stays_without_a_proof_and_while_a_process_uses_it() {
    var simulation = new Simulation(1);
    var files = simulation.env("n").files();
    create(files, DATA);
    create(files, List.of("removing"));
    RemovedData.resume(files);
    try (var _ = DataDirectoryLock.of(files)) {
      assertThatThrownBy(() -> RemovedData.moveAside(files)).hasMessageContaining("lock");
    }
    assertThat(simulation.disk("n").paths()).containsAll(DATA);
  }
}
