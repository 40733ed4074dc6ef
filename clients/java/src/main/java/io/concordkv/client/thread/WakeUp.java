package io.concordkv.client.thread;

import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Runs a task once on a thread of the client: at the first call of [#run], or after a timeout.
/// This class is internal.
public final class WakeUp implements Runnable {
  private final AtomicReference<@Nullable Runnable> task;
  private final Future<?> timeout;

  public WakeUp(Runnable task, long timeoutNanos) {
    var once = new AtomicReference<@Nullable Runnable>(task);
    this.task = once;
    timeout = ClientTimer.CALLS.after(timeoutNanos, TimeUnit.NANOSECONDS, () -> start(once));
  }

  @Override
  public void run() {
    timeout.cancel(false);
    start(task);
  }

  private static void start(AtomicReference<@Nullable Runnable> once) {
    var first = once.getAndSet(null);
    if (first != null) {
      ClientThreads.execute(first);
    }
  }
}
