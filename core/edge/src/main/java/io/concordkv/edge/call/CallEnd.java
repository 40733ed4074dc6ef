package io.concordkv.edge.call;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ServerCall;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Detects that a client has ended its call: by cancellation, by a closed connection or by a passed
/// deadline. Then it notifies the node, which drops the request if it has not executed it yet.
///
/// gRPC reports a passed deadline by a timer. After a pause, the server may execute requests before
/// that timer runs, so [#reached()] also reads the clock.
public final class CallEnd {
  private final ServerCall<?, ?> call;
  private final @Nullable Deadline deadline;

  /// Written by the node's loop, read by the I/O thread.
  private volatile @Nullable Runnable task;

  // Guarded by `this`.
  private final List<Runnable> closing = new ArrayList<>(0);
  private boolean closed;

  /// Create it where gRPC starts the call, because the context of that thread has the deadline.
  public CallEnd(ServerCall<?, ?> call) {
    this.call = call;
    deadline = Context.current().getDeadline();
  }

  /// The time until the deadline, or [Long#MAX_VALUE] if there is none.
  long remainingNanos() {
    return deadline == null ? Long.MAX_VALUE : deadline.timeRemaining(TimeUnit.NANOSECONDS);
  }

  public boolean reached() {
    return call.isCancelled() || (deadline != null && deadline.isExpired());
  }

  /// Runs `next` when the client ends the call, or immediately if it already has. `next` replaces
  /// the previous task. Both threads write before they read, so `next` may run twice but is never
  /// lost.
  public void then(Runnable next) {
    task = next;
    if (call.isCancelled()) {
      next.run();
    }
  }

  /// Called when gRPC reports the end of the call.
  public void cancelled() {
    var last = task;
    if (last != null) {
      last.run();
    }
    closed();
  }

  /// Runs `next` when this process has released all resources of the call, or immediately if it
  /// already has.
  void whenClosed(Runnable next) {
    synchronized (this) {
      if (!closed) {
        closing.add(next);
        return;
      }
    }
    next.run();
  }

  /// Called when gRPC has sent the whole response or has discarded it.
  void closed() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    closing.forEach(Runnable::run);
  }
}
