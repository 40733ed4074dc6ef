package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.member.config.ConfigException;
import io.concordkv.transport.LoopbackPorts;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RunningServerIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path directory;

  private InProcessServer start(String name, int port, int peerPort, String... more) {
    return TestCluster.single(directory.resolve(name), List.of(port, peerPort))
        .startInProcess(0, more);
  }

  private static ConcordClient client(int port) {
    return ConcordClient.open(
        ClientOptions.of(List.of(Endpoint.parse("127.0.0.1:" + port)))
            .withDialTimeout(PATIENCE)
            .withCallTimeout(PATIENCE));
  }

  @Test
  void servers_share_a_process_and_release_their_ports_and_data() throws Exception {
    var ports = LoopbackPorts.free(4);
    try (var _ = start("a", ports.get(0), ports.get(1));
        var first = client(ports.get(0))) {
      first.kv().put("key", "a");
      assertThatThrownBy(() -> start("b", ports.get(0), ports.get(3)))
          .isInstanceOf(UncheckedIOException.class);

      try (var _ = start("b", ports.get(2), ports.get(3));
          var second = client(ports.get(2))) {
        assertThat(second.kv().get("key")).isEmpty();
      }
    }
    try (var _ = start("a", ports.get(0), ports.get(1));
        var again = client(ports.get(0))) {
      assertThat(again.kv().get("key").orElseThrow().getValue().toStringUtf8()).isEqualTo("a");
    }
  }

  @Test
  void a_server_does_not_start_without_the_keys_that_its_settings_name() throws Exception {
    var ports = LoopbackPorts.free(2);
    assertThatThrownBy(() -> start("a", ports.get(0), ports.get(1), "--encryption-key-file=keys"))
        .isInstanceOf(ConfigException.class);
    assertThat(directory).isEmptyDirectory();
  }
}
