package io.concordkv.client.internal.watch;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/// One watch of a shared stream, as a call without flow control: the stream never waits for a
/// reader. All methods need the lock of the stream.
abstract class SharedWatch<Q, A> extends ClientCall<Q, A> {
  private final SharedStream<?, ?> stream;

  /// Null after the end.
  private @Nullable Listener<A> listener;

  private boolean hasHeaders;

  SharedWatch(SharedStream<?, ?> stream) {
    this.stream = stream;
  }

  /// Ends this watch at the member.
  abstract void withdraw();

  final boolean hasEnded() {
    return listener == null;
  }

  final void deliver(A message) {
    if (listener != null) {
      if (!hasHeaders) {
        hasHeaders = true;
        listener.onHeaders(stream.headers());
      }
      listener.onMessage(message);
    }
  }

  /// The member or the connection has ended this watch.
  final void finish(Status status, Metadata trailers) {
    var receiver = listener;
    if (receiver != null) {
      listener = null;
      stream.remove(this);
      receiver.onClose(status, trailers);
    }
  }

  @Override
  public final void start(Listener<A> receiver, Metadata headers) {
    listener = receiver;
  }

  @Override
  public final void request(int count) {}

  @Override
  public final void halfClose() {}

  @Override
  public final void cancel(@Nullable String reason, @Nullable Throwable cause) {
    if (listener != null) {
      withdraw();
      finish(Status.CANCELLED.withDescription(reason), SharedStream.NO_HEADERS);
    }
  }
}
