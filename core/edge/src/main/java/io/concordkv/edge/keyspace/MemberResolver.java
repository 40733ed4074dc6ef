package io.concordkv.edge.keyspace;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.proto.LenientNameResolver;
import io.grpc.netty.NettyChannelBuilder;

/// Creates channel builders for other members. It extends the resolver only to keep its released
/// type.
public final class MemberResolver extends LenientNameResolver {
  @SuppressWarnings("UnusedMethod") // the superclass has no default constructor
  private MemberResolver(NetworkUrl url, Args args) {
    super(url.host(), url.port(), args);
  }

  /// Returns a channel to `url`. A name that gRPC rejects, such as `etcd_1`, uses no proxy.
  public static NettyChannelBuilder channel(NetworkUrl url) {
    if (!isNeeded(url.host(), url.port())) {
      return NettyChannelBuilder.forAddress(url.host(), url.port());
    }
    return NettyChannelBuilder.forTarget(target(url.host(), url.port()))
        .proxyDetector(_ -> null)
        .offloadExecutor(Thread::startVirtualThread);
  }
}
