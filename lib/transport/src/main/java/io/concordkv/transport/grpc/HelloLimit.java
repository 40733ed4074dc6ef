package io.concordkv.transport.grpc;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;

/// Limits the bytes that a call may send before its hello is accepted. Frames may be large, and
/// before the hello anybody could send them.
final class HelloLimit extends ServerStreamTracer {
  /// A hello has at most 299 bytes. A request for a join lists all members.
  private static final int MAX_BYTES = 8 << 10;

  private static final Context.Key<HelloLimit> KEY = Context.key("hello-limit");

  static final ServerStreamTracer.Factory FACTORY =
      new ServerStreamTracer.Factory() {
        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
          return new HelloLimit();
        }
      };

  /// The bytes that have arrived before the hello was accepted.
  private long bytes;

  /// Whether the hello was accepted, which ends the limit.
  private boolean welcome;

  private HelloLimit() {}

  /// The limit of the call that gRPC is starting on this thread.
  static HelloLimit ofCall() {
    return KEY.get();
  }

  void lift() {
    welcome = true;
  }

  @Override
  public Context filterContext(Context context) {
    return context.withValue(KEY, this);
  }

  /// The exception ends the call, and gRPC frees the message.
  @Override
  public void inboundWireSize(long more) {
    if (!welcome) {
      bytes += more;
      if (bytes > MAX_BYTES) {
        throw Status.RESOURCE_EXHAUSTED
            .withDescription("more than " + MAX_BYTES + " bytes before the hello")
            .asRuntimeException();
      }
    }
  }
}
