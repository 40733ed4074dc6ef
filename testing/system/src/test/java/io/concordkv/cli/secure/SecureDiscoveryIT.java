package io.concordkv.cli.secure;

import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.transport.LoopbackPorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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
}
