package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.api.NodeConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TcpKeepAliveIT {
  /// The number of the keep-alive timer in the socket tables of Linux.
  private static final String TIMER = "02:";

  private static final int TICKS_PER_SECOND = 100;

  @Test
  void a_silent_client_is_probed_after_30_seconds(@TempDir Path directory) throws IOException {
    try (var live = LiveServer.open(directory, NodeConfig.DEFAULT, UnaryOperator.identity());
        var socket = new Socket(InetAddress.getLoopbackAddress(), live.port())) {
      var request = "HEAD /version HTTP/1.1\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      assertThat(socket.getInputStream().read()).isPositive();

      // The table shows the retransmission timer until the response is acknowledged.
      long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
      var timer = timer(socket);
      while (!timer.startsWith(TIMER)) {
        assertThat(deadline - System.nanoTime()).isPositive();
        timer = timer(socket);
      }
      assertThat(Long.parseLong(timer.substring(TIMER.length()), 16))
          .isLessThanOrEqualTo(30 * TICKS_PER_SECOND);
    }
  }

  /// The timer of the server's end of the connection.
  private static String timer(Socket client) throws IOException {
    var rows = new ArrayList<String>();
    for (var table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
      rows.addAll(Files.exists(table) ? Files.readAllLines(table) : List.of());
    }
    return rows.stream()
        .map(row -> row.strip().split(" +", -1))
        .filter(cells -> cells[1].endsWith(":%04X".formatted(client.getPort())))
        .filter(cells -> cells[2].endsWith(":%04X".formatted(client.getLocalPort())))
        .map(cells -> cells[5])
        .findFirst()
        .orElse("");
  }
}
