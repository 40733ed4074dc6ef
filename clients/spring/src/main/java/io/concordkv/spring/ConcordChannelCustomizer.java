package io.concordkv.spring;

import io.grpc.netty.NettyChannelBuilder;

/// A bean that changes the connections of the client bean, for example to trace its calls.

@FunctionalInterface
public interface ConcordChannelCustomizer {
  /// Configures the channel to one endpoint before it is built. The SSL bundle is already applied.
  void customize(NettyChannelBuilder channel);
}
