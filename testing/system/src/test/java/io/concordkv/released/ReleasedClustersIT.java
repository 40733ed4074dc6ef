package io.concordkv.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Restarts all three members of a cluster from before release 1.2 with this build.
@EnabledOnOs(OS.LINUX)
final class ReleasedClustersIT {
  private static final List<String> KEYSPACES = List.of("default", "ranked", "wide", "closed");

  @TempDir Path directory;

  @Test
  void a_cluster_of_format_3_finalizes_by_itself() throws IOException {
    ReleasedData.unpack("cluster-3.zip.base64", directory);
    try (var cluster = start("127.0.3.", true)) {
      Eventually.until(
          () -> cluster.run("upgrade status").out(), out -> out.contains("No rollback"));
      checkContent(cluster);
      checkWrites(cluster);
    }
  }

  @Test
  void a_cluster_that_holds_its_upgrade_refuses_keyed_writes_until_the_finalization()
      throws IOException {
    ReleasedData.unpack("cluster-held.zip.base64", directory);
    try (var cluster = start("127.0.4.", false)) {
      checkContent(cluster);
      assertThat(cluster.refused("put later x")).contains("concord upgrade finalize");
      assertThat(cluster.ok("upgrade status"))
          .contains("A rollback to format 13 (since release 1.2.0) is possible");
      assertThat(cluster.run("doctor").out())
          .contains("The data has format 8", "concord upgrade finalize");
      checkContent(cluster);

      assertThat(cluster.ok("upgrade finalize")).contains("cannot be undone");

      checkWrites(cluster);
    }
  }

  /// The members listen at their recorded peer URLs. Each sample has loopback addresses of its own,
  /// so no other test takes these ports.
  private TestCluster start(String network, boolean autoFinalize) {
    var cluster =
        new TestCluster(
            directory, LoopbackPorts.free(6), "--auto-finalize-upgrades=" + autoFinalize) {
          @Override
          public String peerUrl(int index) {
            return "http://" + network + (index + 1) + ":27151";
          }
        };
    return cluster.found().withUsers();
  }

  private void checkContent(TestCluster cluster) throws IOException {
    for (var keyspace : KEYSPACES) {
      var expected = Files.readString(directory.resolve("expected/" + keyspace + ".json"));
      var found =
          Eventually.until(
              () -> cluster.run("get '' --prefix -w json --keyspace", keyspace),
              ran -> ran.exit() == 0);
      assertThat(pairs(found.out())).as(keyspace).isEqualTo(pairs(expected));
    }
  }

  private static String pairs(String json) {
    return json.substring(json.indexOf("\"kvs\"")).strip();
  }

  private static void checkWrites(TestCluster cluster) {
    for (var keyspace : KEYSPACES) {
      assertThat(cluster.ok("add later 7 --idempotency-key=once --keyspace", keyspace).strip())
          .isEqualTo("7");
    }
  }
}
