package io.concordkv.client.watch;

import com.google.protobuf.MessageLite;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// One watch of a shared stream, as a call. Its listener must not block.
///
/// The stream never waits for a reader. If one falls too far behind, its watch ends at the member.
/// The reader gets the buffered messages and then [SharedWatches#RESUME].
abstract class SharedWatch<Q, A extends MessageLite> extends ClientCall<Q, A> {
  static final int MAX_BUFFERED_BYTES = 4 << 20;
  private static final int MESSAGE_BYTES = 256;

  private final SharedStream<?, ?> stream;

  // Guarded by the lock of the stream.
  private final ArrayDeque<A> buffered = new ArrayDeque<>(0);
  private @Nullable Listener<A> listener;
  private long bufferedBytes;
  private int demand;
  private boolean hasHeaders;
  private @Nullable Status end;
  private Metadata trailers = SharedStream.NO_HEADERS;

  SharedWatch(SharedStream<?, ?> stream) {
    this.stream = stream;
  }

  /// Sends a request of this watch.
  abstract void send(Q request);

  /// Ends this watch at the member.
  abstract void withdraw();

  final boolean hasEnded() {
    return end != null;
  }

  final void deliver(A message) {
    if (end == null) {
      if (bufferedBytes > MAX_BUFFERED_BYTES) {
        leave(SharedWatches.RESUME);
      } else {
        buffered.add(message);
        bufferedBytes += demand > 0 ? 0 : size(message);
        pass(false);
      }
    }
  }

  private static int size(MessageLite message) {
    return MESSAGE_BYTES + message.getSerializedSize();
  }

  /// The member or the connection has ended this watch.
  final void finish(Status status, Metadata received) {
    if (end == null) {
      end = status;
      trailers = received;
      pass(true);
      stream.remove(this);
    }
  }

  private void leave(Status status) {
    if (end == null) {
      withdraw();
      finish(status, SharedStream.NO_HEADERS);
    }
  }

  /// @param counted whether the buffered messages have waited, and so are in `bufferedBytes`
  private void pass(boolean counted) {
    var reader = listener;
    if (reader == null) {
      return;
    }
    for (; demand > 0 && !buffered.isEmpty(); demand--) {
      if (!hasHeaders) {
        hasHeaders = true;
        reader.onHeaders(stream.headers());
      }
      var next = buffered.remove();
      bufferedBytes -= counted ? size(next) : 0;
      reader.onMessage(next);
    }
    if (end != null && buffered.isEmpty()) {
      listener = null;
      reader.onClose(end, trailers);
    }
  }

  @Override
  public final void start(Listener<A> reader, Metadata headers) {
    synchronized (stream.lock) {
      listener = reader;
    }
  }

  @Override
  public final void request(int count) {
    synchronized (stream.lock) {
      demand += count;
      pass(true);
    }
  }

  @Override
  public final void sendMessage(Q request) {
    synchronized (stream.lock) {
      if (end == null) {
        send(request);
      }
    }
  }

  @Override
  public final void halfClose() {}

  @Override
  public final void cancel(@Nullable String reason, @Nullable Throwable cause) {
    synchronized (stream.lock) {
      buffered.clear();
      leave(Status.CANCELLED.withDescription(reason));
    }
  }
}
