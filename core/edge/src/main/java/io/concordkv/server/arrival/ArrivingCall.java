package io.concordkv.server.arrival;

import io.concordkv.base.ErrorCode;
import io.concordkv.server.clients.ClientConnection;
import io.concordkv.server.wire.ErrorStatuses;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/// The memory of one gRPC call while a request arrives. It also counts the call for its connection.
///
/// A unary request is complete when the client has half-closed the call: before that, the server
/// does not execute it. A message of a stream is complete with its last byte.
final class ArrivingCall extends ServerStreamTracer {
  /// Estimated memory of a call without its headers and messages.
  private static final int CALL_BYTES = 8 << 10;

  /// A part of a message keeps a part of a network buffer in memory.
  private static final int LEAST_PART_BYTES = 2 << 10;

  private static final Metadata.Key<String> USER_AGENT =
      Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);

  private final int headerBytes;
  private final Metadata headers;
  private @Nullable ArrivingRequest arrival;

  /// Null: the call is no open stream.
  private @Nullable ClientConnection streamOf;

  private Runnable refuse = () -> {};
  private boolean unary;
  private boolean refused;

  ArrivingCall(Metadata headers, int headerBytes) {
    this.headers = headers;
    this.headerBytes = headerBytes;
  }

  @Override
  public void serverCallStarted(ServerCallInfo<?, ?> call) {
    var connection = call.getAttributes().get(ArrivingCalls.CONNECTION);
    if (connection != null) {
      unary = call.getMethodDescriptor().getType() == MethodType.UNARY;
      arrival = connection.begin();
      refused = !arrival.add(CALL_BYTES + headerBytes);
      connection.starting(this);
      count(ClientConnection.of(call.getAttributes()));
    }
  }

  private void count(@Nullable ClientConnection connection) {
    if (connection != null && connection.countCall()) {
      connection.describe("gRPC", headers.get(USER_AGENT));
    }
    if (connection != null && !unary) {
      streamOf = connection;
      connection.countStreams(1);
    }
  }

  boolean refused() {
    return refused;
  }

  /// Runs `task` if the request is refused while it arrives.
  void whenRefused(Runnable task) {
    refuse = task;
  }

  boolean unary() {
    return unary;
  }

  /// Ends the call with an exception if the limit does not permit more bytes. grpc-java then frees
  /// the message and sends the status. Only a unary call gets the name of the limit: the handler of
  /// a stream may be sending on another thread.
  @Override
  public void inboundWireSize(long bytes) {
    if (arrival != null && !arrival.add(Math.max(bytes, LEAST_PART_BYTES))) {
      refuse.run();
      throw ErrorStatuses.of(ErrorCode.TOO_MANY_REQUESTS).asRuntimeException();
    }
  }

  @Override
  public void inboundMessageRead(int number, long wireBytes, long bytes) {
    if (!unary) {
      complete();
    }
  }

  @Override
  public void streamClosed(Status status) {
    complete();
    if (streamOf != null) {
      streamOf.countStreams(-1);
      streamOf = null;
    }
  }

  void complete() {
    if (arrival != null) {
      arrival.end();
    }
  }
}
