package io.concordkv.server;

import io.concordkv.edge.arrival.ConnectionGate;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.wire.NetworkLimits;
import io.concordkv.server.http.DrainingHandler;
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
  /// The requests of a port.
  enum Kind {
    /// gRPC and HTTP.
    CLIENTS,
    /// HTTP, with the gateway.
    GATEWAY,
    /// Probes and metrics, which are served until the node has stopped.
    PROBES
  }

  private record Port(Channel listener, SocketAddress address, String keyspace, Kind kind) {}

  private final List<Port> ports = new ArrayList<>();
  private final IoLoop loop;
  private final ConnectionGate gate;
  private final ChannelGroup connections;
  private final ChannelGroup probeConnections;

  ClientPorts(IoLoop loop, ConnectionGate gate) {
    this.loop = loop;
    this.gate = gate;
    connections = new DefaultChannelGroup(loop.thread());
    probeConnections = new DefaultChannelGroup(loop.thread());
  }

  /// Binds an address. Throws [IOException] if that fails.
  ///
  /// @param handlers makes the first handler of a connection
  void add(ListenAddress listen, Kind kind, Supplier<ChannelHandler> handlers) throws IOException {
    SocketFile.prepare(listen.address());
    boolean probes = kind == Kind.PROBES;
    var server =
        new ServerBootstrap()
            .group(loop.group())
            .channelFactory(gate.listeners(loop.channel(listen), listen.secure(), probes))
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    (probes ? probeConnections : connections).add(channel);
                    channel.pipeline().addLast(handlers.get());
                    if (!channel.parent().isOpen()) {
                      var _ = channel.close();
                    }
                  }
                });
    if (listen.address() instanceof InetSocketAddress) {
      server
          .option(ChannelOption.SO_REUSEADDR, true)
          .childOption(ChannelOption.TCP_NODELAY, true)
          .childOption(ChannelOption.SO_KEEPALIVE, true);
      for (var option : loop.keepAliveSeconds()) {
        server.childOption(option, NetworkLimits.TCP_KEEP_ALIVE_SECONDS);
      }
    }
    var bound = server.bind(loop.bindable(listen)).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException("Failed to bind to address " + listen.address(), bound.cause());
    }
    ports.add(new Port(bound.channel(), bound.channel().localAddress(), listen.keyspace(), kind));
  }

  /// The addresses with gRPC, or the others.
  List<SocketAddress> addresses(boolean grpc) {
    return ports.stream()
        .filter(port -> (port.kind == Kind.CLIENTS) == grpc)
        .map(Port::address)
        .toList();
  }

  /// The port of the first address that has one, and whose keyspace is chosen.
  int port(Predicate<String> keyspace) {
    return ports.stream()
        .filter(port -> port.kind == Kind.CLIENTS)
        .filter(port -> keyspace.test(port.keyspace) && port.address instanceof InetSocketAddress)
        .mapToInt(port -> ((InetSocketAddress) port.address).getPort())
        .findFirst()
        .orElseThrow();
  }

  /// Closes the ports of clients. Their connections end after their pending requests.
  void drain() {
    ports.stream()
        .filter(port -> port.kind != Kind.PROBES)
        .forEach(port -> port.listener.close().awaitUninterruptibly());
    connections.forEach(channel -> channel.eventLoop().execute(() -> drain(channel)));
  }

  private static void drain(Channel channel) {
    var handler = channel.pipeline().get(DrainingHandler.class);
    if (handler == null) {
      var _ = channel.close();
    } else {
      handler.drain(channel.pipeline().context(handler));
    }
  }

  /// Closes all ports, and the connections of probes.
  void close() {
    ports.forEach(port -> port.listener.close().awaitUninterruptibly());
    var _ = probeConnections.close();
  }

  /// Cancels all calls.
  void abort() {
    connections.forEach(ClientConnection::abort);
  }

  /// Waits until the connections of clients have ended. Returns false after `limit`.
  boolean await(Duration limit) throws InterruptedException {
    return connections.newCloseFuture().await(limit.toMillis());
  }
}
