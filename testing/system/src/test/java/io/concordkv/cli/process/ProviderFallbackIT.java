package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.TlsContext;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
final class ProviderFallbackIT {
  @Test
  void a_failed_handshake_changes_the_provider_of_no_port(@TempDir Path directory)
      throws IOException {
    var anonymous =
        TlsContext.client(TlsSettings.DEFAULT.withoutVerification(), "", false, _ -> {});
    try (var cluster = TestCluster.in(directory, 1).withTls().found()) {
      var ports = Map.of("clients", cluster.clientPort(0), "peers", cluster.peerPort(0));
      for (var port : ports.entrySet()) {
        var sockets = anonymous.java().getSocketFactory();
        try (var socket = sockets.createSocket(InetAddress.getLoopbackAddress(), port.getValue())) {
          assertThatIOException().isThrownBy(() -> socket.getInputStream().read());
        }
        var line = port.getKey() + " tls address=";
        Eventually.until(cluster.member(0)::output, log -> log.contains(line));
      }
      assertThat(cluster.member(0).output()).doesNotContain("provider=JDK");
    }
  }
}
