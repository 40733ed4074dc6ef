package io.concordkv.cli.secure;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.transport.LoopbackPorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// The servers `n0` to `n2`, which demand certificates of clients and of each other.
final class SecureCluster extends TestCluster {
  /// The flag with which clients may connect without TLS, too.
  static final String ALSO_PLAIN = "--listen-client-urls=https://{address},http://{address}";

  SecureCluster(Path directory, int size, String... flags) {
    super(directory, LoopbackPorts.free(2 * size), flags);
    withNames("n0", "n1", "n2").withTls();
  }

  /// The client port without TLS and certificates.
  String plainUrl(int index) {
    return "http://" + address(index);
  }

  /// Returns a new client of one server, which the caller closes.
  ConcordClient clientAt(int index) {
    return clientAt(endpoint(index));
  }

  ConcordClient clientAt(Endpoint endpoint) {
    return ConcordClient.open(
        ClientOptions.of(List.of(endpoint))
            .withDialTimeout(Duration.ofSeconds(10))
            .withCallTimeout(Duration.ofSeconds(30))
            .withTls(certificates().clientSettings()));
  }
}
