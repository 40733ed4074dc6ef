package io.concordkv.client.internal.watch;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// A stream that several watches share. It ends with the last of them. All methods but those of the
/// listener need the lock of the client's watches.
abstract class SharedStream<Q, A> extends ClientCall.Listener<A> {
  /// It never changes.
  static final Metadata NO_HEADERS = new Metadata();

  /// The responses that gRPC may have parsed before this stream has passed them on.
  private static final int WINDOW = 16;

  final SharedWatches owner;
  private final ClientCall<Q, A> call;
  final String token;
  private final Set<SharedWatch<?, ?>> watches = new HashSet<>();
  private Metadata headers = NO_HEADERS;
  private boolean ended;

  SharedStream(SharedWatches owner, MethodDescriptor<Q, A> method, String token) {
    this.owner = owner;
    this.call = owner.calls.create(method, token);
    this.token = token;
  }

  abstract void received(A response);

  final int size() {
    return watches.size();
  }

  final Metadata headers() {
    return headers;
  }

  final <W extends SharedWatch<?, ?>> W register(W watch) {
    if (watches.isEmpty()) {
      call.start(this, new Metadata());
      call.request(WINDOW);
      owner.streams.add(this);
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
      owner.streams.remove(this);
      call.cancel("the stream has no watch", null);
      List.copyOf(watches).forEach(each -> each.finish(status, trailers));
    }
  }

  @Override
  public final void onHeaders(Metadata received) {
    synchronized (owner.lock) {
      headers = received;
    }
  }

  @Override
  public final void onMessage(A response) {
    call.request(1);
    synchronized (owner.lock) {
      received(response);
    }
  }

  @Override
  public final void onClose(Status status, Metadata trailers) {
    synchronized (owner.lock) {
      end(status, trailers);
    }
  }
}
