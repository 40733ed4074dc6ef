package io.concordkv.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Load;
import io.concordkv.cli.cluster.TestCluster;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Kills all nodes at the same moment.
@Tag("long")
final class PowerOffIT {
  @Test
  void a_power_failure_loses_no_acknowledged_write() {
    try (var cluster = TestCluster.start("power-off", 3);
        var client = cluster.client(Duration.ofSeconds(10))) {
      var load = new Load(cluster);
      try (load) {
        load.awaitAcknowledged(2000);
        for (var i = 0; i < cluster.size(); i++) {
          cluster.server(i).killAtOnce();
        }
      }
      for (var i = 0; i < cluster.size(); i++) {
        cluster.kill(i);
        cluster.restart(i);
      }
      for (var i = 0; i < cluster.size(); i++) {
        cluster.server(i).awaitReady(TestCluster.READY);
      }
      assertThat(load.wrong(client)).isEmpty();
      var hashes = LeaderKillIT.hashes(cluster, client);
      assertThat(hashes).hasSize(3).containsOnly(hashes.getFirst());
    }
  }
}
