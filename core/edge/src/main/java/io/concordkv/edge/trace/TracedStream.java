package io.concordkv.edge.trace;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;

/// Gives each sampled stream one span, from its start to its end.
public record TracedStream<Q, A>(
    CallTracer tracer, String keyspace, ServerCallHandler<Q, A> handler)
    implements ServerCallHandler<Q, A> {
  @Override
  public ServerCall.Listener<Q> startCall(ServerCall<Q, A> call, Metadata headers) {
    var span = tracer.start(keyspace, call, headers);
    if (span == null) {
      return handler.startCall(call, headers);
    }
    var traced =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void close(Status status, Metadata trailers) {
            span.end(status.getCode());
            super.close(status, trailers);
          }
        };
    return new SimpleForwardingServerCallListener<>(handler.startCall(traced, span.headers())) {
      @Override
      public void onCancel() {
        span.end(Status.Code.CANCELLED);
        super.onCancel();
      }
    };
  }
}
