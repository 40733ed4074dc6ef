package io.concordkv.server.keyspace;

import io.concordkv.base.NetworkUrl;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.netty.NettyChannelBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Resolves the host names of members that gRPC refuses, such as `etcd_1`. The Java client has its
/// own resolver: it shares no module with the server that may use gRPC's transport.
public final class MemberResolver extends NameResolver {
  private static final String SCHEME = "concord-member";

  private final NetworkUrl url;
  private final Args args;
  private @Nullable Listener2 listener;
  private boolean searching;

  private MemberResolver(NetworkUrl url, Args args) {
    this.url = url;
    this.args = args;
  }

  /// Returns a channel to `url`. It uses the resolver of gRPC if that accepts the name.
  public static NettyChannelBuilder channel(NetworkUrl url) {
    try {
      var _ = new URI(null, null, url.host(), url.port(), null, null, null);
      return NettyChannelBuilder.forAddress(url.host(), url.port());
    } catch (URISyntaxException _) {
      NameResolverRegistry.getDefaultRegistry().register(Provider.ONLY);
      var place = URLEncoder.encode(url.host() + ":" + url.port(), StandardCharsets.UTF_8);
      return NettyChannelBuilder.forTarget(SCHEME + ":///" + place);
    }
  }

  @Override
  public String getServiceAuthority() {
    return url.host() + ":" + url.port();
  }

  @Override
  public void start(Listener2 listener) {
    this.listener = listener;
    refresh();
  }

  /// Called in the synchronization context of the channel, as [#start].
  @Override
  public void refresh() {
    if (!searching) {
      searching = true;
      var _ =
          Thread.startVirtualThread(() -> {
            var found = ResolutionResult.newBuilder().setAddressesOrError(find()).build();
            args.getSynchronizationContext().execute(() -> report(found));
          });
    }
  }

  private StatusOr<List<EquivalentAddressGroup>> find() {
    try {
      return StatusOr.fromValue(
          Stream.of(InetAddress.getAllByName(url.host()))
              .map(each -> new EquivalentAddressGroup(new InetSocketAddress(each, url.port())))
              .toList());
    } catch (UnknownHostException e) {
      return StatusOr.fromStatus(Status.UNAVAILABLE.withCause(e));
    }
  }

  private void report(ResolutionResult found) {
    searching = false;
    if (listener != null) {
      listener.onResult2(found);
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

    /// Lower than that of `dns`, which stays the default.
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
      return SCHEME.equals(target.getScheme())
          ? new MemberResolver(NetworkUrl.parse(target.getPath().substring(1)), args)
          : null;
    }
  }
}
