package io.concordkv.proto;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Resolves host names that gRPC rejects, such as `stack_etcd_1`. gRPC accepts only host names that
/// [java.net.URI] can parse, which excludes underscores. Lookups use the channel's proxy detector
/// and offload executor.
public class LenientNameResolver extends NameResolver {
  private static final String SCHEME = "concord-host";

  private final String host;
  private final int port;
  private final Args args;
  private @Nullable Listener2 listener;
  private boolean searching;

  protected LenientNameResolver(String host, int port, Args args) {
    this.host = host;
    this.port = port;
    this.args = args;
  }

  /// Whether gRPC's own resolver rejects this address.
  public static boolean isNeeded(String host, int port) {
    try {
      return new URI(null, null, host, port, null, null, null).getHost() == null;
    } catch (URISyntaxException rejected) {
      return true;
    }
  }

  /// Registers this resolver, and returns a channel target that selects it.
  public static String target(String host, int port) {
    NameResolverRegistry.getDefaultRegistry().register(Provider.ONLY);
    return SCHEME + ":///" + URLEncoder.encode(host + ":" + port, StandardCharsets.UTF_8);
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
      return new LenientNameResolver(
          place.substring(0, colon), Integer.parseInt(place.substring(colon + 1)), args);
    }
  }
}
