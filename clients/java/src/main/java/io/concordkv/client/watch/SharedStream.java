package io.concordkv.client.watch;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// A stream that several watches share. It ends with the last of them. All methods but those of the
/// listener need [#lock].
abstract class SharedStream<Q, A> extends ClientCall.Listener<A> {
  /// It never changes.
  static final Metadata NO_HEADERS = new Metadata();

  /// The responses that gRPC may have parsed before this stream has passed them on.
  private static final int WINDOW = 16;

  final SharedWatches lock;
  private final ClientCall<Q, A> call;
  private final String token;
  private final Set<SharedWatch<?, ?>> watches = new HashSet<>();
  private Metadata headers = NO_HEADERS;
  private boolean started;
  private boolean ended;

  SharedStream(SharedWatches lock, ClientCall<Q, A> call, String token) {
    this.lock = lock;
    this.call = call;
    this.token = token;
  }

  abstract void received(A response);

  /// Whether a new watch can use this stream. After a new login, the other watches move to the new
  /// stream, too, so that tokens leave no streams behind.
  final boolean admits(String current) {
    if (!token.equals(current)) {
      end(SharedWatches.RESUME, NO_HEADERS);
    }
    return !ended;
  }

  final Metadata headers() {
    return headers;
  }

  final <W extends SharedWatch<?, ?>> W register(W watch) {
    if (!started) {
      // If the start throws, the next watch replaces this stream.
      ended = true;
      call.start(this, new Metadata());
      call.request(WINDOW);
      ended = false;
      started = true;
    }
    watches.add(watch);
    return watch;
  }

  final void write(Q request) {
    if (!ended) {
      call.sendMessage(request);
    }
  }

  final void remove(SharedWatch<?, ?> watch) {
    watches.remove(watch);
    if (watches.isEmpty()) {
      end(Status.CANCELLED, NO_HEADERS);
    }
  }

  void end(Status status, Metadata trailers) {
    if (!ended) {
      ended = true;
      call.cancel("the stream has no watch", null);
      List.copyOf(watches).forEach(each -> each.finish(status, trailers));
    }
  }

  @Override
  public final void onHeaders(Metadata received) {
    synchronized (lock) {
      headers = received;
    }
  }

  @Override
  public final void onMessage(A response) {
    call.request(1);
    synchronized (lock) {
      received(response);
    }
  }

  @Override
  public final void onClose(Status status, Metadata trailers) {
    synchronized (lock) {
      end(status, trailers);
    }
  }
}
