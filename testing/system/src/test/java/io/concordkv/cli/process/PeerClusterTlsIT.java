package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.transport.LoopbackPorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A primary and a standby whose client ports demand certificates.
@Tag("long")
final class PeerClusterTlsIT {
  private final List<Integer> ports = LoopbackPorts.free(4);

  @TempDir Path directory;

  private String url(int site) {
    return "https://127.0.0.1:" + ports.get(site);
  }

  private InProcessServer start(int site, TestAuthority files, String certificate) {
    return TestCluster.single(
            directory.resolve("site" + site), List.of(ports.get(site), ports.get(site + 2)))
        .startInProcess(
            0,
            "--listen-client-urls=" + url(site),
            "--cert-file=" + files.path("own.pem"),
            "--key-file=" + files.path("own.key"),
            "--trusted-ca-file=" + files.path("authority.pem"),
            "--client-cert-auth",
            "--peer-cluster=other=" + url(1 - site),
            "--peer-cluster-ca-file=" + files.path("authority.pem"),
            "--peer-cluster-cert-file=" + files.path(certificate + ".pem"),
            "--peer-cluster-key-file=" + files.path(certificate + ".key"));
  }

  @Test
  void a_standby_follows_only_with_a_trusted_certificate() throws Exception {
    var files = new TestAuthority(directory);
    files.issue("own", "member", "127.0.0.1");
    files.ofAnotherAuthority("foreign", "member", "127.0.0.1");
    var patience = Duration.ofSeconds(90);
    var options =
        ClientOptions.of(List.of(Endpoint.parse(url(1))))
            .withDialTimeout(patience)
            .withCallTimeout(patience)
            .withTls(files.client("own"));
    try (var _ = start(0, files, "own")) {
      try (var _ = start(1, files, "foreign");
          var client = ConcordClient.open(options)) {
        assertThatThrownBy(() -> client.standby().follow("other", Duration.ZERO, false))
            .hasMessageContaining("certificate");
      }
      try (var _ = start(1, files, "own");
          var client = ConcordClient.open(options)) {
        var _ = client.standby().follow("other", Duration.ZERO, false);
        Eventually.holds(
            "the copy is complete", patience, () -> client.standby().status().getComplete());
      }
    }
  }
}
