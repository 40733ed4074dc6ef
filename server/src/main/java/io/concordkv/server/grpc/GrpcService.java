package io.concordkv.server.grpc;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The gRPC calls of a port.
///
/// @param interceptors each call passes them, in this order
/// @param counts gets the start, the messages and the status of each call
public record GrpcService(
    Routes routes,
    List<ServerInterceptor> interceptors,
    ServerStreamTracer.Factory counts,
    Limits limits) {

  /// Returns `handler` behind the interceptors.
  <Q, A> ServerCallHandler<Q, A> intercepted(ServerCallHandler<Q, A> handler) {
    var first = handler;
    for (var interceptor : interceptors.reversed()) {
      var next = first;
      first = (call, headers) -> interceptor.interceptCall(call, headers, next);
    }
    return first;
  }

  /// Returns the method of a call without a connection, behind the interceptors. Internal.
  public ServerMethodDefinition<?, ?> find(String method, Metadata headers) {
    return intercepted(routes.find(method, null, headers));
  }

  private <Q, A> ServerMethodDefinition<Q, A> intercepted(ServerMethodDefinition<Q, A> method) {
    return method.withServerCallHandler(intercepted(method.getServerCallHandler()));
  }

  /// Finds the method of a call. Any thread may call it.
  public interface Routes {
    /// For an unknown name, returns a method that refuses the call.
    ServerMethodDefinition<?, ?> find(String method, @Nullable String authority, Metadata headers);

    /// The routes for the calls of one connection, whose certificate may select a keyspace.
    default Routes of(Attributes connection) {
      return this;
    }
  }

  /// @param messageBytes limit of a request, before and after decompression
  /// @param headerBytes limit of the headers of a call, as HTTP/2 counts them
  /// @param streams limit of concurrent calls on a connection
  /// @param shortestPing minimum interval between pings of a client
  /// @param pingInterval the silence of a client after which the server sends a ping, or 0 for
  ///   never
  /// @param pingTimeout time that the client has to respond to it
  public record Limits(
      int messageBytes,
      int headerBytes,
      int streams,
      Duration shortestPing,
      Duration pingInterval,
      Duration pingTimeout) {}
}
