package io.concordkv.spring;

import io.grpc.netty.NettyChannelBuilder;

/// A bean that changes the connections of the client bean, for example to trace its calls.

@FunctionalInterface
public interface ConcordChannelCustomizer {
  void customize(NettyChannelBuilder channel);
}
