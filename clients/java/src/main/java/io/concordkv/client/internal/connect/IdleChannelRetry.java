package io.concordkv.client.internal.connect;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;

/// Works around a race in grpc-java 1.85: if a channel enters the idle state while a call is
/// created, the start of that call throws. Nothing was sent, so the call is created again.
///
/// It must be the innermost interceptor, so that the others see one start.
public final class IdleChannelRetry implements ClientInterceptor {
  private static final String RACE = "Resolution is pending";

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return new ForwardingClientCall<>() {
      private volatile ClientCall<Q, A> call = next.newCall(method, options);

      @Override
      protected ClientCall<Q, A> delegate() {
        return call;
      }

      @Override
      public void start(Listener<A> listener, Metadata headers) {
        while (true) {
          try {
            call.start(listener, headers);
            return;
          } catch (IllegalStateException e) {
            if (!RACE.equals(e.getMessage())) {
              throw e;
            }
            call = next.newCall(method, options);
          }
        }
      }
    };
  }
}
