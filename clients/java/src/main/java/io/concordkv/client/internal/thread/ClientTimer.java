package io.concordkv.client.internal.thread;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// The timers of all clients. That of `CompletableFuture` also runs the application's callbacks,
/// which may block it. An idle timer has no thread. This class is internal.
public final class ClientTimer {
  public static final ClientTimer CALLS = new ClientTimer("concord-timer");

  /// A virtual thread that has no carrier delays all who wait for a lock behind it. So renewals
  /// avoid the lock that each call takes.
  public static final ClientTimer LEASES = new ClientTimer("concord-leases");

  private final ScheduledThreadPoolExecutor timer;

  private ClientTimer(String name) {
    timer = new ScheduledThreadPoolExecutor(1, task -> ClientThreads.daemon(name, task));
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(ClientThreads.IDLE_SECONDS, TimeUnit.SECONDS);
    timer.allowCoreThreadTimeOut(true);
  }

  /// Runs `task` as [ClientThreads#execute] does, unless the result is cancelled before.
  public Future<?> after(long delay, TimeUnit unit, Runnable task) {
    return timer.schedule(() -> ClientThreads.execute(task), delay, unit);
  }
}
