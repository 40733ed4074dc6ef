package io.concordkv.embedded.access;

import io.concordkv.base.env.Scheduler;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Passes the progress of long work from the loop to the thread that waits for its end. The loop
/// never waits for that thread, which gets only the latest progress.
///
/// Owned by the loop, except for [#follow].
public final class ProgressRelay<T> {
  /// The newest progress that the waiting thread has not got, or null.
  private @Nullable T latest;

  /// Whether the work has ended.
  private boolean ended;

  /// The reason why it has failed, or null.
  private @Nullable Throwable failure;

  /// The request of the waiting thread, or null if it is not waiting.
  private @Nullable CompletableFuture<Optional<T>> reader;

  public void report(T progress) {
    latest = progress;
    answer();
  }

  public void complete() {
    ended = true;
    answer();
  }

  public void fail(Throwable reason) {
    failure = reason;
    complete();
  }

  private void next(CompletableFuture<Optional<T>> answer) {
    reader = answer;
    answer();
  }

  private void answer() {
    var waiting = reader;
    var progress = latest;
    if (waiting == null || (progress == null && !ended)) {
      return;
    }
    reader = null;
    latest = null;
    if (progress != null) {
      waiting.complete(Optional.of(progress));
    } else if (failure != null) {
      waiting.completeExceptionally(failure);
    } else {
      waiting.complete(Optional.empty());
    }
  }

  /// Runs `begin` on `loop`, passes the progress to `listener` in this thread, and returns when the
  /// work has ended. Throws the exception with which it failed. If `listener` throws, `cancel` runs
  /// on the loop, and the exception is thrown after the work has ended.
  public static <T> void follow(
      LoopCalls calls,
      Scheduler loop,
      Consumer<ProgressRelay<T>> begin,
      Consumer<T> listener,
      Runnable cancel) {
    var relay = new ProgressRelay<T>();
    loop.post(() -> begin.accept(relay));
    while (true) {
      var next = calls.<Optional<T>>call(loop, relay::next);
      if (next.isEmpty()) {
        return;
      }
      try {
        listener.accept(next.get());
      } catch (Throwable thrown) { // other languages of the JVM throw checked exceptions, too
        loop.post(cancel);
        relay.awaitEnd(calls, loop, thrown);
        throw thrown;
      }
    }
  }

  private void awaitEnd(LoopCalls calls, Scheduler loop, Throwable thrown) {
    try {
      while (calls.<Optional<T>>call(loop, this::next).isPresent()) {
        // The listener has failed: drop its updates.
      }
    } catch (RuntimeException | Error canceled) {
      if (!canceled.equals(thrown)) {
        thrown.addSuppressed(canceled);
      }
    }
  }
}
