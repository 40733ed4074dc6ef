package io.concordkv.client.internal.connect;

import io.concordkv.proto.LenientNameResolver;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnixDomainSocketAddress;

/// Creates the client's channel builders. It extends the resolver only to keep its released type.
public final class HostResolver extends LenientNameResolver {
  @SuppressWarnings("UnusedMethod") // the superclass has no default constructor
  private HostResolver(String host, int port, Args args) {
    super(host, port, args);
  }

  /// Returns a channel to a Unix socket.
  public static NettyChannelBuilder channel(String socketPath) {
    return NettyChannelBuilder.forAddress(UnixDomainSocketAddress.of(socketPath))
        .overrideAuthority("localhost")
        // gRPC sets this option of TCP, and Netty would warn of it.
        .withOption(ChannelOption.SO_KEEPALIVE, null)
        .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class);
  }

  /// Returns a channel to a host. It uses the resolver of gRPC if that accepts the name.
  public static NettyChannelBuilder channel(String host, int port) {
    try {
      new URI("//" + (host.contains(":") ? "[" + host + "]" : host) + ":" + port);
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("endpoint " + host + ":" + port + " has no valid host", e);
    }
    var builder =
        isNeeded(host, port)
            ? NettyChannelBuilder.forTarget(target(host, port))
            : NettyChannelBuilder.forAddress(host, port);
    return builder.channelType(NioSocketChannel.class);
  }
}
