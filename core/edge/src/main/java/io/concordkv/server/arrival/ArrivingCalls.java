package io.concordkv.server.arrival;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;

/// Passes each call on unchanged.
///
/// @deprecated the ports of a server measure incomplete requests themselves
@Deprecated
public final class ArrivingCalls extends ServerStreamTracer.Factory implements ServerInterceptor {
  public static Attributes with(Attributes attributes, ConnectionArrivals connection) {
    return attributes;
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    return new ServerStreamTracer() {};
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return next.startCall(call, headers);
  }
}
