package io.concordkv.cli.secure;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.manual.ProductionClusters;
import io.concordkv.cli.readiness.ProductionCheck;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `concord doctor --production`, with the defaults and with the configuration of the manual.
final class ProductionIT {
  private static final String DOCTOR = "concord doctor --production";

  @TempDir private Path directory;

  @Test
  void the_page_explains_each_check() throws IOException {
    for (var check : ProductionCheck.values()) {
      assertThat(Files.readString(ProductionClusters.PAGE))
          .contains("\n| `" + check.key() + "` | ");
    }
  }

  @Test
  void the_defaults_fail_and_a_missing_permission_is_no_pass() {
    try (var cluster = TestCluster.in(directory, 1, "--bcrypt-cost=4").found()) {
      cluster.ok("keyspace create orders");
      var ran = cluster.run("doctor --production");
      assertThat(ran.exit()).isOne();
      assertThat(ran.out())
          .startsWith("Not ready for production: 4 passed, 9 failed, 0 could not be checked")
          .contains("passed   memory ", "passed   web-pages ");
      assertThat(ran.out().split("next: ", -1)).hasSize(10);

      var allButMemory =
          "--waive=Health,replicas,zones,client-tls, peer_tls,users,web-pages,compaction,quota,safeguards,backup,standby";
      assertThat(cluster.ok("doctor --production -w json", allButMemory))
          .startsWith("{\"ready\":true,")
          .contains("{\"name\":\"standby\",\"status\":\"waived\"");
      assertThat(cluster.refused("doctor --production --waive=tls"))
          .contains("client-tls, peer-tls");
      assertThat(cluster.refused("doctor --waive=standby")).contains("needs --production");

      cluster.ok("user add root:secret");
      cluster.ok("user add web:secret");
      cluster.ok("auth enable");
      for (var login : List.of("", "--user=web:secret")) {
        ran = cluster.run("doctor --production " + login, allButMemory);
        assertThat(ran.exit()).isOne();
        assertThat(ran.out()).contains("UNKNOWN  memory ", "--user=root");
      }

      assertThat(cluster.run("doctor --production --user=root:secret").out())
          .contains("passed   users ");
    }
  }

  @Tag("long")
  @Test
  void the_configuration_of_the_manual_passes() throws IOException {
    try (var clusters = new ProductionClusters(directory)) {
      clusters.setUpPrimary();
      clusters.setUpStandby();
      assertThat(clusters.run(DOCTOR).succeeded()).startsWith("Ready for production: 13 passed");
      clusters.follow(DOCTOR + " --endpoints=https://10.0.2.1:2379 --waive=backup");

      clusters.follow("concord keyspace create large --quota-bytes=900000000000000000");
      var _ =
          Eventually.until(
              () -> clusters.run(DOCTOR), ran -> ran.out().contains("fill a disk: large"));
      clusters.follow("concord keyspace alter large --quota-bytes=1000000");
      clusters.follow(DOCTOR);

      clusters.stop("e3");
      var degraded =
          Eventually.until(() -> clusters.run(DOCTOR), ran -> ran.out().contains("e3 is down"));
      assertThat(degraded.exit()).isOne();
      assertThat(degraded.out()).containsPattern("UNKNOWN +quota +No report came from e3");
    }
  }
}
