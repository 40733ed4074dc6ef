package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;

/// The addresses of `--listen-metrics-urls`.
final class MetricsPortIT {
  @Test
  void the_port_serves_probes_but_no_data() throws IOException, InterruptedException {
    var port = LoopbackPorts.free(1).getFirst();
    var url = "http://127.0.0.1:" + port;
    try (var _ = TestCluster.inProcess("metrics-port", 1, "--listen-metrics-urls=" + url);
        var http = HttpClient.newHttpClient()) {
      for (var path : List.of("/health", "/metrics", "/livez", "/readyz")) {
        var request = HttpRequest.newBuilder(URI.create(url + path)).build();
        assertThat(http.send(request, HttpResponse.BodyHandlers.ofString()).statusCode())
            .isEqualTo(200);
      }
      var options =
          ClientOptions.of(List.of(Endpoint.parse("127.0.0.1:" + port)))
              .withDialTimeout(Duration.ofSeconds(1))
              .withCallTimeout(Duration.ofSeconds(5));
      try (var client = ConcordClient.open(options)) {
        Assertions.assertThatExceptionOfType(ClientException.class)
            .isThrownBy(() -> client.kv().get("key"));
      }
    }
  }
}
