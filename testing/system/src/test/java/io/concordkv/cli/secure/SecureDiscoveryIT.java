package io.concordkv.cli.secure;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.transport.LoopbackPorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SecureDiscoveryIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @Test
  void a_member_registers_in_a_cluster_with_tls(@TempDir Path directory) {
    try (var registry = new SecureCluster(directory, 1)) {
      registry.found(1);
      try (var client = registry.clientAt(0)) {
        var _ = client.kv().put("/_etcd/registry/t1/_config/size", "1");
      }
      var ports = LoopbackPorts.free(2);
      var flags =
          new ArrayList<>(
              List.of(
                  "--name=a",
                  "--data-dir=" + directory.resolve("a"),
                  "--listen-client-urls=http://127.0.0.1:" + ports.get(0),
                  "--advertise-client-urls=http://127.0.0.1:" + ports.get(0),
                  "--listen-peer-urls=http://127.0.0.1:" + ports.get(1),
                  "--initial-advertise-peer-urls=http://127.0.0.1:" + ports.get(1),
                  "--discovery-token=t1",
                  "--discovery-dial-timeout=30s",
                  "--discovery-endpoints=" + registry.url(0)));
      registry
          .certificates()
          .clientFlags()
          .forEach(flag -> flags.add(flag.replace("--", "--discovery-")));
      try (var member = new InProcessServer(flags)) {
        member.awaitReady(LIMIT);
      }
    }
  }

  @Test
  void a_member_waits_for_a_late_service_but_not_after_a_rejected_login(@TempDir Path directory) {
    var threads = Executors.newSingleThreadExecutor();
    try (var registry = TestCluster.in(directory, 1, "--bcrypt-cost=4").withUsers().found();
        var cluster =
            TestCluster.single(
                directory.resolve("a"),
                "--discovery-token=t1",
                "--discovery-endpoints=" + registry.url(0));
        var observer = TestCluster.single(directory.resolve("observer")).found()) {
      registry.ok("put /_etcd/registry/t1/_config/size 1");
      assertThat(threads.submit(() -> cluster.startInProcess(0, "--discovery-user=root:wrong")))
          .failsWithin(LIMIT)
          .withThrowableThat()
          .withMessageContaining("authentication failed");

      registry.member(0).stop();
      var start =
          threads.submit(
              () -> cluster.startInProcess(0, "--discovery-user=root:" + TestCluster.PASSWORD));
      // The output of a running server has the log of the whole process.
      Eventually.until(
          observer.member(0)::output, log -> log.contains("waiting for the discovery service"));
      registry.restart(0);
      assertThat(start).succeedsWithin(LIMIT);
      cluster.ok("put k v");
    } finally {
      threads.shutdownNow();
    }
  }
}
