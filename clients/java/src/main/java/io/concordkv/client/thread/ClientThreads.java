package io.concordkv.client.thread;

import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;

/// Starts virtual threads from Java 24 on, and daemon threads before. In Java 21 to 23, a virtual
/// thread that waits in `synchronized` blocks its carrier.
public final class ClientThreads {
  private static final boolean VIRTUAL = Runtime.version().feature() >= 24;
  private static final ThreadFactory THREADS = VIRTUAL ? virtualThreads() : ClientThreads::daemon;
  private static final Executor TASKS =
      VIRTUAL ? task -> THREADS.newThread(task).start() : Executors.newCachedThreadPool(THREADS);

  private ClientThreads() {}

  /// Runs `task` on a new thread.
  public static Thread start(String name, Runnable task) {
    var thread = THREADS.newThread(task);
    thread.setName(name);
    thread.start();
    return thread;
  }

  /// Runs `task` at once on a new or idle thread. It may block.
  public static void execute(Runnable task) {
    TASKS.execute(task);
  }

  private static Thread daemon(Runnable task) {
    var thread = new Thread(task, "concord-callback");
    thread.setDaemon(true);
    return thread;
  }

  private static ThreadFactory virtualThreads() {
    try {
      var builder = Thread.class.getMethod("ofVirtual").invoke(null);
      return (ThreadFactory)
          Class.forName("java.lang.Thread$Builder").getMethod("factory").invoke(builder);
    } catch (ReflectiveOperationException hidden) {
      return ClientThreads::daemon;
    }
  }
}
