package io.concordkv.edge.clients;

import io.netty.channel.Channel;
import java.net.SocketAddress;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The open connections at all ports for clients. Any thread may call it.
public final class ClientConnections {
  private final AtomicLong numbers = OpenClients.numbers();
  private final Map<Long, ClientConnection> byNumber = new ConcurrentHashMap<>();
  private final Map<SocketAddress, ClientConnection> byAddress = new ConcurrentHashMap<>();

  /// Lists `channel` until it is closed.
  public void add(Channel channel) {
    var connection = new ClientConnection(numbers.incrementAndGet(), channel);
    var address = channel.remoteAddress();
    byNumber.put(connection.number(), connection);
    if (address != null) {
      byAddress.put(address, connection);
    }
    var _ =
        channel
            .closeFuture()
            .addListener(_ -> {
              byNumber.remove(connection.number());
              if (address != null) {
                byAddress.remove(address, connection);
              }
            });
  }

  /// A live view, in no order.
  public Collection<ClientConnection> all() {
    return Collections.unmodifiableCollection(byNumber.values());
  }

  public @Nullable ClientConnection find(long number) {
    return byNumber.get(number);
  }

  /// Closes the connection of `client`, which ends all its calls. That of a member stays, because
  /// it has the calls of other clients, too.
  public void close(SocketAddress client) {
    var connection = byAddress.get(client);
    if (connection != null && connection.member() == 0) {
      connection.close();
    }
  }
}
