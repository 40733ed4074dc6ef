package io.concordkv.cli.gateway;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Forwards TCP connections to the members of a cluster, one after the other. TLS passes through
/// unchanged.
final class TcpGateway implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TcpGateway.class);
  private static final int MAX_CONNECTIONS = 10_000;
  private static final int CONNECT_MILLIS = 5_000;

  private final ServerSocket listener;
  private final List<InetSocketAddress> members;
  private final Duration retryDelay;
  private final Semaphore permits = new Semaphore(MAX_CONNECTIONS);
  private final AtomicInteger next = new AtomicInteger();

  /// Times at which unreachable members are tried again.
  private final Map<InetSocketAddress, Long> retryNanos = new ConcurrentHashMap<>();

  /// @param members addresses that are resolved again for each connection
  /// @param retryDelay time in which an unreachable member is the last choice
  TcpGateway(ServerSocket listener, List<InetSocketAddress> members, Duration retryDelay) {
    this.listener = listener;
    this.members = List.copyOf(members);
    this.retryDelay = retryDelay;
  }

  /// Accepts connections until this is closed. Further connections wait while [#MAX_CONNECTIONS]
  /// are open.
  void run() throws IOException, InterruptedException {
    while (!listener.isClosed()) {
      permits.acquire();
      var client = listener.accept();
      Thread.ofVirtual()
          .start(() -> {
            try (client) {
              forward(client);
            } catch (IOException e) {
              LOG.debug("connection ended client={}", client.getRemoteSocketAddress(), e);
            } finally {
              permits.release();
            }
          });
    }
  }

  private void forward(Socket client) throws IOException {
    try (var member = connect()) {
      var answers = Thread.ofVirtual().start(() -> copy(member, client));
      copy(client, member);
      answers.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Copies one direction to its end. The other direction may continue.
  private static void copy(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
      to.shutdownOutput();
    } catch (IOException e) {
      close(from);
      close(to);
    }
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      LOG.debug("cannot close a connection", e);
    }
  }

  private Socket connect() throws IOException {
    IOException failure = new IOException("there is no member");
    for (var member : candidates()) {
      var socket = new Socket();
      try {
        socket.setTcpNoDelay(true);
        socket.connect(
            new InetSocketAddress(member.getHostString(), member.getPort()), CONNECT_MILLIS);
        retryNanos.remove(member);
        return socket;
      } catch (IOException e) {
        close(socket);
        failure = e;
        if (retryNanos.put(member, System.nanoTime() + retryDelay.toNanos()) == null) {
          LOG.warn("member is unreachable endpoint={} reason=\"{}\"", member, e.getMessage());
        }
      }
    }
    throw failure;
  }

  /// Returns all members in round-robin order, with those that were unreachable last.
  private List<InetSocketAddress> candidates() {
    int first = Math.floorMod(next.getAndIncrement(), members.size());
    var order = new ArrayList<>(members.subList(first, members.size()));
    order.addAll(members.subList(0, first));
    long now = System.nanoTime();
    var later = order.stream().filter(each -> isLater(each, now)).toList();
    order.removeAll(later);
    order.addAll(later);
    return order;
  }

  private boolean isLater(InetSocketAddress member, long now) {
    var retry = retryNanos.get(member);
    return retry != null && retry - now > 0;
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
