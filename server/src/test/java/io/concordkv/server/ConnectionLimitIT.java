package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.FileUse;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.node.api.NodeConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Connections beyond the budgets of files and memory.
@Timeout(120)
final class ConnectionLimitIT {
  private LiveServer server;
  private SocketAddress probes;

  /// The ports for gRPC, for a keyspace and for the gateway, and a Unix socket.
  private List<SocketAddress> clients;

  private static InetSocketAddress loopback(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  @BeforeEach
  void open(@TempDir Path directory) {
    var unix = UnixDomainSocketAddress.of(directory.resolve("s"));
    var any = ListenAddress.plain(loopback(0));
    var listen =
        List.of(
            any,
            new ListenAddress(loopback(0), true, false, "default"),
            new ListenAddress(unix, true, false, ""));
    server =
        LiveServer.open(
            directory.resolve("data"),
            NodeConfig.DEFAULT,
            config ->
                config
                    .listen(listen)
                    .http(List.of(any))
                    .httpRules(HttpRules.DEFAULT.withListen(List.of(any))));
    probes = loopback(server.httpPort());
    clients =
        List.of(
            loopback(server.port()),
            loopback(server.port("default")),
            server.httpAddresses().getLast(),
            unix);
  }

  @AfterEach
  void close() {
    server.close();
  }

  private static boolean answers(SocketChannel connection) {
    try {
      connection.write(StandardCharsets.US_ASCII.encode("GET /version HTTP/1.1\r\n\r\n"));
      return connection.read(ByteBuffer.allocate(1 << 10)) > 0;
    } catch (IOException closed) {
      return false;
    }
  }

  private static boolean accepts(SocketAddress address) throws IOException {
    try (var connection = SocketChannel.open(address)) {
      return answers(connection);
    }
  }

  private void awaitClients(int count) {
    while (server.node().fileBudget().used(FileUse.CLIENTS) != count) {
      Thread.onSpinWait();
    }
  }

  @Test
  void all_ports_share_one_limit_that_counts_silent_connections() throws IOException {
    var files = server.node().fileBudget();
    int limit = files.limit(FileUse.CLIENTS);
    for (int i = 0; i < limit - 2; i++) {
      files.charge(FileUse.CLIENTS);
    }
    try (var older = SocketChannel.open(clients.getFirst())) {
      var silent = SocketChannel.open(clients.getLast());
      awaitClients(limit);
      for (var address : clients) {
        assertThat(accepts(address)).as("%s", address).isFalse();
      }
      assertThat(answers(older)).isTrue();
      assertThat(accepts(probes)).isTrue();
      silent.close();
      for (var address : clients) {
        awaitClients(limit - 1);
        assertThat(accepts(address)).as("%s", address).isTrue();
      }
    }
  }

  @Test
  void connections_need_memory() throws IOException {
    var memory = server.node().memory();
    long all = memory.limitBytes(MemoryUse.CONNECTIONS);
    memory.charge(MemoryUse.CONNECTIONS, all);
    assertThat(accepts(clients.getFirst())).isFalse();
    assertThat(server.node().fileBudget().used(FileUse.CLIENTS)).isZero();
    assertThat(accepts(probes)).isTrue();
    memory.release(MemoryUse.CONNECTIONS, all);
    assertThat(accepts(clients.getFirst())).isTrue();
  }
}
