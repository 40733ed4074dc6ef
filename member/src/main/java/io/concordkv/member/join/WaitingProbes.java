package io.concordkv.member.join;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// The probes of a process that waits for its cluster: it is alive, and not ready.
public final class WaitingProbes implements AutoCloseable {
  private final List<HttpServer> servers = new ArrayList<>();
  private volatile String reason = "the member is looking for its cluster";

  /// @throws UncheckedIOException if an address is not available
  public WaitingProbes(List<InetSocketAddress> addresses) {
    for (var address : addresses) {
      try {
        var server = HttpServer.create(address, 0, "/", this::answer);
        server.setExecutor(Thread::startVirtualThread);
        server.start();
        servers.add(server);
      } catch (IOException e) {
        close();
        throw new UncheckedIOException("cannot listen at " + address + ": " + e.getMessage(), e);
      }
    }
  }

  public void explain(String text) {
    reason = text;
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      boolean alive = exchange.getRequestURI().getPath().startsWith("/livez");
      var body =
          ((alive ? "ok" : "[-]member failed: " + reason) + "\n").getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
      exchange.sendResponseHeaders(alive ? 200 : 503, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    servers.forEach(server -> server.stop(0));
  }
}
