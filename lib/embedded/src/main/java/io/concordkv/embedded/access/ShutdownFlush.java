package io.concordkv.embedded.access;

import io.concordkv.base.env.Scheduler;
import io.concordkv.embedded.store.Store;
import java.time.Duration;

/// Writes the log of an open store when the process exits normally or by a signal. A store with a
/// sync interval acknowledges writes before they are in the log, and not every program closes its
/// store.
public final class ShutdownFlush {
  /// A full or hanging disk must not block the exit for longer.
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Thread hook;

  private ShutdownFlush(Thread hook) {
    this.hook = hook;
    try {
      Runtime.getRuntime().addShutdownHook(hook);
    } catch (IllegalStateException _) {
      // The process is already exiting: the program itself has to close the store.
    }
  }

  /// Registers the flush of `store`. Returns a task that cancels it and runs `stop`.
  public static Runnable register(Runnable stop, Scheduler loop, LoopCalls calls, Store store) {
    Runnable flush =
        () -> {
          Boolean _ = calls.call(loop, answer -> store.flush(() -> answer.complete(true)));
        };
    var exit = new ShutdownFlush(new Thread(() -> run(calls, flush), "concord-db-exit"));
    return () -> {
      exit.remove();
      stop.run();
    };
  }

  /// Flushes in a thread of its own, so that the wait has a limit.
  private static void run(LoopCalls calls, Runnable flush) {
    var flushing =
        Thread.ofPlatform()
            .daemon()
            .name("concord-db-flush")
            .start(() -> {
              try {
                flush.run();
              } catch (RuntimeException failed) {
                // A store that was closed, or has failed, has nothing to flush.
                if (!calls.hasStopped()) {
                  throw failed;
                }
              }
            });
    try {
      boolean _ = flushing.join(TIMEOUT);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void remove() {
    try {
      boolean _ = Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException _) {
      // The process is exiting.
    }
  }
}
