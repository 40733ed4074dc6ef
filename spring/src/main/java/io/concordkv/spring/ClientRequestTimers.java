package io.concordkv.spring;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;

/// Times each request to a member, by method and status. Watches have no meaningful duration.

final class ClientRequestTimers implements MeterBinder, ConcordChannelCustomizer {
  private final CompositeMeterRegistry registries = new CompositeMeterRegistry();

  @Override
  public void bindTo(MeterRegistry registry) {
    registries.add(registry);
  }

  @Override
  public void customize(NettyChannelBuilder channel) {
    channel.intercept(
        new ClientInterceptor() {
          @Override
          public <Q, A> ClientCall<Q, A> interceptCall(
              MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            var name = method.getFullMethodName();
            return next.newCall(
                method,
                name.endsWith("/Watch") ? options : options.withStreamTracerFactory(timing(name)));
          }
        });
  }

  private ClientStreamTracer.Factory timing(String fullName) {
    var method = fullName.substring(fullName.lastIndexOf('.') + 1);
    var sample = Timer.start(registries);
    return new ClientStreamTracer.Factory() {
      @Override
      public ClientStreamTracer newClientStreamTracer(
          ClientStreamTracer.StreamInfo info, Metadata headers) {
        return new ClientStreamTracer() {
          @Override
          public void streamClosed(Status status) {
            var outcome = status.getCode().name();
            sample.stop(
                registries.timer("concord.client.requests", "method", method, "outcome", outcome));
          }
        };
      }
    };
  }
}
