package io.concordkv.edge.call;

import io.grpc.ServerCall;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The listener of a call that starts later. Events wait for the start: it may run on another
/// thread, and the first events may arrive before it returns.
public final class LateListener<Q> extends ServerCall.Listener<Q> {
  private final ArrayDeque<Consumer<ServerCall.Listener<Q>>> early = new ArrayDeque<>();

  /// The real listener, or null until the call has started.
  private ServerCall.@Nullable Listener<Q> started;

  void start(ServerCall.Listener<Q> listener) {
    for (var event = next(listener); event != null; event = next(listener)) {
      event.accept(listener);
    }
  }

  /// Returns the next event that waits. Without one, later events go to `listener` at once.
  private synchronized @Nullable Consumer<ServerCall.Listener<Q>> next(
      ServerCall.Listener<Q> listener) {
    var event = early.poll();
    if (event == null) {
      started = listener;
    }
    return event;
  }

  private void pass(Consumer<ServerCall.Listener<Q>> event) {
    ServerCall.Listener<Q> listener;
    synchronized (this) {
      listener = started;
      if (listener == null) {
        early.add(event);
        return;
      }
    }
    event.accept(listener);
  }

  @Override
  public void onMessage(Q message) {
    pass(listener -> listener.onMessage(message));
  }

  @Override
  public void onHalfClose() {
    pass(ServerCall.Listener::onHalfClose);
  }

  @Override
  public void onCancel() {
    pass(ServerCall.Listener::onCancel);
  }

  @Override
  public void onComplete() {
    pass(ServerCall.Listener::onComplete);
  }

  @Override
  public void onReady() {
    pass(ServerCall.Listener::onReady);
  }
}
