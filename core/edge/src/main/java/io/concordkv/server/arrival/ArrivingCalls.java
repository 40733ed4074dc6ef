package io.concordkv.server.arrival;

import io.concordkv.server.memory.KeyspaceMemory;
import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Measures the incomplete requests of all gRPC calls, and refuses calls beyond the limit.
///
/// It needs a server with a direct executor: the tracer and the interceptor of a call then run one
/// after the other on the thread of its connection.
public final class ArrivingCalls extends ServerStreamTracer.Factory implements ServerInterceptor {
  static final Attributes.Key<ConnectionArrivals> CONNECTION =
      Attributes.Key.create("io.concordkv.connection-arrivals");

  /// Logs a stack trace for each request that the server aborts while it arrives.
  private static final Logger ABORTED = Logger.getLogger("io.grpc.netty.NettyServerStream");

  public ArrivingCalls() {
    ABORTED.setLevel(Level.SEVERE);
  }

  /// Returns the attributes of a connection with its memory.
  public static Attributes with(Attributes attributes, ConnectionArrivals connection) {
    return attributes.toBuilder().set(CONNECTION, connection).build();
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    int bytes = 0;
    for (var part : InternalMetadata.serialize(headers)) {
      bytes += part.length;
    }
    return new ArrivingCall(headers, bytes);
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    var connection = call.getAttributes().get(CONNECTION);
    var arriving = connection == null ? null : connection.starting();
    if (connection == null || arriving == null) {
      return next.startCall(call, headers);
    }
    connection.starting(null);
    if (arriving.refused()) {
      call.close(connection.refusal(KeyspaceMemory.CALL_BYTES), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    if (!arriving.unary()) {
      return next.startCall(call, headers);
    }
    var once = new ClosedOnce<>(call);
    arriving.whenRefused(
        () -> once.close(connection.refusal(KeyspaceMemory.CALL_BYTES), new Metadata()));
    return new UnaryListener<>(next.startCall(once, headers), arriving);
  }

  /// A handler may refuse a call before its request, too.
  private static final class ClosedOnce<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final AtomicBoolean closed = new AtomicBoolean();

    ClosedOnce(ServerCall<Q, A> call) {
      super(call);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!closed.getAndSet(true)) {
        super.close(status, trailers);
      }
    }
  }

  private static final class UnaryListener<Q> extends SimpleForwardingServerCallListener<Q> {
    private final ArrivingCall arriving;

    UnaryListener(ServerCall.Listener<Q> listener, ArrivingCall arriving) {
      super(listener);
      this.arriving = arriving;
    }

    @Override
    public void onHalfClose() {
      arriving.complete();
      super.onHalfClose();
    }
  }
}
