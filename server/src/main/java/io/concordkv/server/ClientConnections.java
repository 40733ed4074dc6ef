package io.concordkv.server;

import io.concordkv.server.arrival.ArrivalMemory;
import io.concordkv.server.arrival.ConnectionArrivals;
import io.netty.channel.Channel;
import java.net.SocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// The open connections of clients, by their address.
final class ClientConnections {
  private final Map<SocketAddress, Channel> open = new ConcurrentHashMap<>();

  private final ArrivalMemory arrivals;

  ClientConnections(ArrivalMemory arrivals) {
    this.arrivals = arrivals;
  }

  /// Returns the memory for requests that arrive on `channel`.
  ConnectionArrivals add(Channel channel) {
    var client = channel.remoteAddress();
    if (client != null) {
      open.put(client, channel);
      var _ = channel.closeFuture().addListener(_ -> open.remove(client, channel));
    }
    return arrivals.open(channel);
  }

  /// Closes the connection of `client`, which ends all its calls.
  void close(SocketAddress client) {
    var channel = open.get(client);
    if (channel != null) {
      var _ = channel.close();
    }
  }
}
