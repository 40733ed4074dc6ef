package io.concordkv.client.internal.thread;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// The threads of all clients. They are platform threads: virtual threads are not time-sliced, and
/// the common pool is bounded, so an application that computes in either would stop the renewals.
public final class ClientThreads {
  /// The time after which an idle thread ends.
  static final long IDLE_SECONDS = 4;

  private static final Executor TASKS =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          task -> daemon("concord-callback", task));

  private ClientThreads() {}

  /// Runs `task` on a new thread.
  public static Thread start(String name, Runnable task) {
    var thread = daemon(name, task);
    thread.start();
    return thread;
  }

  /// Runs `task` at once on a new or idle thread. It may block.
  public static void execute(Runnable task) {
    TASKS.execute(task);
  }

  /// Returns a copy of `source` for the application. Its callbacks may block without delaying the
  /// client or another copy.
  public static <T> CompletableFuture<T> isolated(CompletableFuture<T> source) {
    return source.isDone() ? source.copy() : source.thenApplyAsync(value -> value, TASKS);
  }

  /// Pauses the calling thread.
  ///
  /// @throws CancellationException after an interrupt
  public static void pause(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      throw interrupted("the next attempt");
    }
  }

  /// Restores the interrupt flag, and returns the exception that ends a blocking call.
  public static CancellationException interrupted(String awaited) {
    Thread.currentThread().interrupt();
    return new CancellationException("interrupted while waiting for " + awaited);
  }

  static Thread daemon(String name, Runnable task) {
    var thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }
}
