package io.concordkv.cli.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.released.ReleasedData;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Serves the data directory of a released member with tenants.
final class ReleasedTenantsIT {
  @Test
  void bindings_blocks_and_rate_limits_are_unchanged(@TempDir Path directory) throws IOException {
    ReleasedData.unpack("tenants.zip.base64", directory);
    try (var node =
        TestCluster.single(
                directory.resolve("n1"),
                "--name=n1",
                "--initial-advertise-peer-urls=http://127.0.0.1:27141")
            .withTls()
            .found()) {
      var bound = CertifiedClient.at(node, 0, "api-a");
      assertThat(bound.ok("get k --print-value-only")).isEqualTo("of a");
      assertThat(bound.run("--keyspace=b get k").err()).contains("bound to");
      assertThat(CertifiedClient.at(node, 0, "api-b").run("get k").err()).contains("was unbound");
      assertThat(node.ok("--user=root:pw keyspace list -w json"))
          .containsPattern("\"rate_limit\":\"?777\\b");
    }
  }
}
