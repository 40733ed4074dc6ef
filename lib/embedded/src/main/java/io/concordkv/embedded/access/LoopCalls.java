package io.concordkv.embedded.access;

import io.concordkv.base.env.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Calls from any thread to the loop of a store. A call posts a task and waits for its answer;
/// while the loop is idle, the caller runs the task itself. After the store stops, every waiting
/// and every later call throws the reason.
///
/// A caller that has to wait first registers its future and then checks whether the store has
/// stopped. The thread that stops the store first sets the reason and then completes the registered
/// futures. So no call waits forever, whichever comes first.
public final class LoopCalls {
  private final ConcurrentHashMap<Long, CompletableFuture<?>> open = new ConcurrentHashMap<>();
  private final AtomicLong numbers = new AtomicLong();
  private final AtomicReference<@Nullable RuntimeException> stopReason = new AtomicReference<>();

  /// Runs `task` on `loop` and waits until it completes the future, then or later. An interrupt
  /// does not end the wait, since the work cannot be undone; the thread stays interrupted.
  public <T> T call(Scheduler loop, Consumer<CompletableFuture<T>> task) {
    ensureRunning();
    var answer = new CompletableFuture<T>();
    loop.postAndHelp(() -> task.accept(answer), answer::isDone);
    try {
      return answer.isDone() ? answer.join() : await(answer);
    } catch (CompletionException failed) {
      switch (failed.getCause()) {
        case RuntimeException reason -> throw reason;
        case Error reason -> throw reason;
        case null, default -> throw failed;
      }
    }
  }

  private <T> T await(CompletableFuture<T> answer) {
    long number = numbers.incrementAndGet();
    open.put(number, answer);
    try {
      var reason = stopReason.get();
      if (reason != null) {
        answer.completeExceptionally(reason);
      }
      return answer.join();
    } finally {
      open.remove(number);
    }
  }

  /// Whether the store has stopped.
  boolean hasStopped() {
    return stopReason.get() != null;
  }

  /// Throws the reason if the store has stopped.
  public void ensureRunning() {
    var reason = stopReason.get();
    if (reason != null) {
      throw reason;
    }
  }

  /// Ends all calls with the exception `why`. The first reason stays.
  public void stop(RuntimeException reason) {
    var first = stopReason.compareAndSet(null, reason) ? reason : stopReason.get();
    for (var answer : open.values()) {
      answer.completeExceptionally(first);
    }
  }

  /// Completes `answer` with the result of `work`, or with its exception, which then is no failure
  /// of the loop.
  public static <T> void completeWith(CompletableFuture<T> answer, Supplier<T> work) {
    try {
      answer.complete(work.get());
    } catch (RuntimeException | Error failed) {
      answer.completeExceptionally(failed);
    }
  }
}
