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
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/// Times each request to a member, by method and status. Watches have no meaningful duration.

final class ClientRequestTimers implements MeterBinder, ConcordChannelCustomizer {
  private final List<MeterRegistry> registries = new CopyOnWriteArrayList<>();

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
    long startNanos = System.nanoTime();
    return new ClientStreamTracer.Factory() {
      @Override
      public ClientStreamTracer newClientStreamTracer(
          ClientStreamTracer.StreamInfo info, Metadata headers) {
        return new ClientStreamTracer() {
          @Override
          public void streamClosed(Status status) {
            var outcome = status.getCode().name();
            var took = Duration.ofNanos(System.nanoTime() - startNanos);
            for (var registry : registries) {
              registry
                  .timer("concord.client.requests", "method", method, "outcome", outcome)
                  .record(took);
            }
          }
        };
      }
    };
  }
}
