package io.concordkv.server;

import io.concordkv.server.arrival.ConnectionGate;
import io.concordkv.server.clients.ClientConnection;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Listen addresses of a server, and their connections.
final class ClientPorts {
  private record Port(Channel listener, SocketAddress address, String keyspace) {}

  private final List<Port> ports = new ArrayList<>();
  private final IoLoop loop;
  private final ConnectionGate gate;
  private final ChannelGroup connections;
  private volatile boolean closed;

  ClientPorts(IoLoop loop, ConnectionGate gate) {
    this.loop = loop;
    this.gate = gate;
    connections = new DefaultChannelGroup(loop.thread());
  }

  /// Binds an address. Throws [IOException] if that fails.
  ///
  /// @param probes whether it is for probes and metrics only
  /// @param handlers makes the first handler of a connection
  void add(ListenAddress listen, boolean probes, Supplier<ChannelHandler> handlers)
      throws IOException {
    SocketFile.prepare(listen.address());
    var server =
        new ServerBootstrap()
            .group(loop.group())
            .channelFactory(gate.listeners(loop.channel(listen), listen.secure(), probes))
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    connections.add(channel);
                    channel.pipeline().addLast(handlers.get());
                    if (closed) {
                      var _ = channel.close();
                    }
                  }
                });
    if (listen.address() instanceof InetSocketAddress) {
      server
          .option(ChannelOption.SO_REUSEADDR, true)
          .childOption(ChannelOption.TCP_NODELAY, true)
          .childOption(ChannelOption.SO_KEEPALIVE, true);
    }
    var bound = server.bind(loop.bindable(listen)).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException("Failed to bind to address " + listen.address(), bound.cause());
    }
    ports.add(new Port(bound.channel(), bound.channel().localAddress(), listen.keyspace()));
  }

  List<SocketAddress> addresses() {
    return ports.stream().map(Port::address).toList();
  }

  /// The port of the first address that has one, and whose keyspace is chosen.
  int port(Predicate<String> keyspace) {
    return ports.stream()
        .filter(port -> keyspace.test(port.keyspace) && port.address instanceof InetSocketAddress)
        .mapToInt(port -> ((InetSocketAddress) port.address).getPort())
        .findFirst()
        .orElseThrow();
  }

  /// Closes the ports and the connections. One with gRPC ends after its pending calls.
  void shutdown() {
    closed = true;
    ports.forEach(port -> port.listener.close().awaitUninterruptibly());
    var _ = connections.close();
  }

  /// Cancels all calls.
  void abort() {
    connections.forEach(ClientConnection::abort);
  }

  /// Waits until all connections have ended. Returns false after `limit`.
  boolean await(Duration limit) throws InterruptedException {
    return connections.newCloseFuture().await(limit.toMillis());
  }
}
