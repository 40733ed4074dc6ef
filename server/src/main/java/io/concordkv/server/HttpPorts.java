package io.concordkv.server;

import io.concordkv.server.arrival.ConnectionGate;
import io.concordkv.server.http.HttpService;
import io.concordkv.server.secure.ServerTls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Ports for HTTP only.
final class HttpPorts implements AutoCloseable {
  private final List<Channel> channels = new ArrayList<>();
  private final IoLoop loop;
  private final ConnectionGate gate;
  private final @Nullable ServerTls tls;

  /// @param tls certificates of the secure addresses; null if there are none
  HttpPorts(IoLoop loop, ConnectionGate gate, @Nullable ServerTls tls) {
    this.loop = loop;
    this.gate = gate;
    this.tls = tls;
  }

  /// Binds addresses. If one cannot be bound, closes all and throws [IOException].
  ///
  /// @param probes whether they are for probes and metrics only
  void add(List<ListenAddress> addresses, HttpService http, boolean probes) throws IOException {
    for (var address : addresses) {
      SocketFile.prepare(address.address());
      var bound =
          new ServerBootstrap()
              .group(loop.group())
              .channelFactory(gate.listeners(loop.channel(address), address.secure(), probes))
              .childHandler(
                  new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                      channel.pipeline().addLast(OnePort.httpAlone(http, address, tls));
                    }
                  })
              .bind(loop.bindable(address))
              .awaitUninterruptibly();
      if (!bound.isSuccess()) {
        close();
        throw new IOException("Failed to bind to address " + address.address(), bound.cause());
      }
      channels.add(bound.channel());
    }
  }

  List<SocketAddress> addresses() {
    return channels.stream().map(Channel::localAddress).toList();
  }

  @Override
  public void close() {
    channels.forEach(channel -> channel.close().awaitUninterruptibly());
  }
}
