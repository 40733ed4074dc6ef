package io.concordkv.client.connect;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnixDomainSocketAddress;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Resolves host names that gRPC refuses, such as `stack_etcd_1`. gRPC accepts only host names that
/// [java.net.URI] can parse, which excludes underscores.
public final class HostResolver extends NameResolver {
  private static final String SCHEME = "concord-host";

  private final String host;
  private final int port;
  private final Args args;
  private @Nullable Listener2 listener;
  private boolean searching;

  private HostResolver(String host, int port, Args args) {
    this.host = host;
    this.port = port;
    this.args = args;
  }

  /// Returns a channel to a Unix socket.
  public static NettyChannelBuilder channel(String socketPath) {
    return NettyChannelBuilder.forAddress(UnixDomainSocketAddress.of(socketPath))
        .overrideAuthority("localhost")
        .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class);
  }

  /// Returns a channel to a host. It uses the resolver of gRPC if that accepts the name.
  public static NettyChannelBuilder channel(String host, int port) {
    try {
      var authority = host.contains(":") ? "[" + host + "]:" + port : host + ":" + port;
      if (new URI("//" + authority).getHost() != null) {
        return NettyChannelBuilder.forAddress(host, port).channelType(NioSocketChannel.class);
      }
      NameResolverRegistry.getDefaultRegistry().register(Provider.ONLY);
      return NettyChannelBuilder.forTarget(
              new URI(SCHEME, "", "/" + host + ":" + port, null).toString())
          .channelType(NioSocketChannel.class);
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("endpoint " + host + ":" + port + " has no valid host", e);
    }
  }

  @Override
  public String getServiceAuthority() {
    return host + ":" + port;
  }

  @Override
  public void start(Listener2 listener) {
    this.listener = listener;
    refresh();
  }

  /// Called in the channel's synchronization context, as [#start].
  @Override
  public void refresh() {
    if (!searching) {
      searching = true;
      var executor = args.getOffloadExecutor();
      if (executor == null) {
        throw new IllegalStateException("gRPC gives every resolver an executor");
      }
      executor.execute(() -> {
        var found = find();
        args.getSynchronizationContext().execute(() -> report(found));
      });
    }
  }

  private StatusOr<List<EquivalentAddressGroup>> find() {
    try {
      var proxied =
          args.getProxyDetector().proxyFor(InetSocketAddress.createUnresolved(host, port));
      if (proxied != null) {
        return StatusOr.fromValue(List.of(new EquivalentAddressGroup(proxied)));
      }
      return StatusOr.fromValue(
          Stream.of(InetAddress.getAllByName(host))
              .map(address -> new EquivalentAddressGroup(new InetSocketAddress(address, port)))
              .toList());
    } catch (IOException e) {
      return StatusOr.fromStatus(
          Status.UNAVAILABLE.withDescription("Unable to resolve host " + host).withCause(e));
    }
  }

  private void report(StatusOr<List<EquivalentAddressGroup>> found) {
    searching = false;
    if (listener != null) {
      listener.onResult2(ResolutionResult.newBuilder().setAddressesOrError(found).build());
    }
  }

  @Override
  public void shutdown() {
    listener = null;
  }

  private static final class Provider extends NameResolverProvider {
    private static final Provider ONLY = new Provider();

    @Override
    protected boolean isAvailable() {
      return true;
    }

    /// Lower than the priority of `dns`, which thus handles texts without a scheme.
    @Override
    protected int priority() {
      return 1;
    }

    @Override
    public String getDefaultScheme() {
      return SCHEME;
    }

    @Override
    public @Nullable NameResolver newNameResolver(URI target, Args args) {
      if (!SCHEME.equals(target.getScheme())) {
        return null;
      }
      var place = target.getPath().substring(1);
      int colon = place.lastIndexOf(':');
      return new HostResolver(
          place.substring(0, colon), Integer.parseInt(place.substring(colon + 1)), args);
    }
  }
}
