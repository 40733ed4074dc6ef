package io.concordkv.embedded.access;

import io.concordkv.base.env.Scheduler;
import java.lang.ref.Cleaner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Calls from any thread to the loop of a store. A call posts a task and waits for its response;
/// while the loop is idle, the caller runs the task itself. After the store stops, every waiting
/// and every later call throws the reason.
///
/// A caller that has to wait first registers its future and then checks whether the store has
/// stopped. The thread that stops the store first sets the reason and then completes the registered
/// futures. So no call waits forever, whichever comes first.
public final class LoopCalls {
  private static final long CANCEL_MILLIS = 10;

  private final ConcurrentHashMap<Long, CompletableFuture<?>> open = new ConcurrentHashMap<>();
  private final AtomicLong numbers = new AtomicLong();
  private final AtomicReference<@Nullable RuntimeException> stopReason = new AtomicReference<>();

  /// Whether the thread of the garbage collector's cleaner may post to the loop.
  final boolean cleans;

  /// Starts its thread at the first use.
  static final class Abandoned {
    static final Cleaner CLEANER = Cleaner.create();

    private Abandoned() {}
  }

  public LoopCalls() {
    this(true);
  }

  /// @param cleans false for a loop that may be simulated
  public LoopCalls(boolean cleans) {
    this.cleans = cleans;
  }

  /// Runs `release` when the program has dropped `reader` without closing it. The result runs it
  /// earlier; call that at most once.
  public Cleaner.Cleanable whenUnreachable(Object reader, Runnable release) {
    return cleans ? Abandoned.CLEANER.register(reader, release) : release::run;
  }

  /// Runs `task` on `loop` and waits until it completes the future, then or later. An interrupt
  /// does not end the wait, since the work cannot be undone; the thread stays interrupted.
  public <T> T call(Scheduler loop, Consumer<CompletableFuture<T>> task) {
    return call(loop, task, null);
  }

  /// Runs a task that may wait for a lock on `loop`, and waits until it completes the future.
  ///
  /// @param cancel ends that wait. After an interrupt it runs on the loop, repeatedly until the
  ///   future is complete, since the wait may begin later
  public <T> T call(
      Scheduler loop,
      Consumer<CompletableFuture<T>> task,
      @Nullable Consumer<CompletableFuture<T>> cancel) {
    ensureRunning();
    var answer = new CompletableFuture<T>();
    loop.postAndHelp(() -> task.accept(answer), answer::isDone);
    try {
      return answer.isDone() ? answer.join() : await(loop, answer, cancel);
    } catch (CompletionException failed) {
      switch (failed.getCause()) {
        case RuntimeException reason -> throw reason;
        case Error reason -> throw reason;
        case null, default -> throw failed;
      }
    }
  }

  private <T> T await(
      Scheduler loop,
      CompletableFuture<T> answer,
      @Nullable Consumer<CompletableFuture<T>> cancel) {
    long number = numbers.incrementAndGet();
    open.put(number, answer);
    try {
      var reason = stopReason.get();
      if (reason != null) {
        answer.completeExceptionally(reason);
      }
      if (cancel != null) {
        awaitOrCancel(answer, () -> loop.post(() -> cancel.accept(answer)));
      }
      return answer.join();
    } finally {
      open.remove(number);
    }
  }

  private static void awaitOrCancel(CompletableFuture<?> answer, Runnable cancel) {
    boolean interrupted = false;
    while (!answer.isDone()) {
      try {
        if (interrupted) {
          cancel.run();
          answer.get(CANCEL_MILLIS, TimeUnit.MILLISECONDS);
        } else {
          answer.get();
        }
      } catch (InterruptedException _) {
        interrupted = true;
      } catch (ExecutionException | TimeoutException _) {
        // The caller takes the result from the future.
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /// Whether the store has stopped.
  boolean hasStopped() {
    return stopReason.get() != null;
  }

  /// Whether the store has stopped. It has no memory barrier, so it may miss a concurrent stop.
  boolean seemsStopped() {
    return stopReason.getPlain() != null;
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

  /// Completes `result` with the value of `work`, or with its exception, which then is no failure
  /// of the loop.
  public static <T> void completeWith(CompletableFuture<T> result, Supplier<T> work) {
    try {
      result.complete(work.get());
    } catch (RuntimeException | Error failed) {
      result.completeExceptionally(failed);
    }
  }
}
