package io.concordkv.plugin.threads;

import io.concordkv.plugin.host.PluginException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// The threads of one use of a plugin. A plugin that hangs occupies only these. Idle threads end.
public final class PluginThreads {
  private static final int MAX_WAITING = 4096;
  private static final long IDLE_SECONDS = 10;

  /// Libraries of plugins recurse deeper than the small stacks of a member permit. Unused pages
  /// cost nothing.
  private static final long STACK_BYTES = 4 << 20;

  private final String plugin;
  private final ThreadPoolExecutor pool;

  public PluginThreads(String plugin, int threads) {
    this.plugin = plugin;
    pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(MAX_WAITING),
            task -> {
              var thread = new Thread(null, task, "plugin-" + plugin, STACK_BYTES);
              thread.setDaemon(true);
              return thread;
            });
    pool.allowCoreThreadTimeOut(true);
  }

  /// Runs `work` on one of the threads, and never blocks. The result fails with the exception of
  /// `work`, or with a [PluginException] after `limit` or if too many calls wait.
  ///
  /// After `limit`, or if the caller cancels the result, the work is dropped or interrupted.
  ///
  /// @param limit includes the wait for a thread
  public <T> CompletableFuture<T> call(Duration limit, Callable<T> work) {
    var outcome = new CompletableFuture<T>();
    var task =
        new FutureTask<>(work) {
          @Override
          protected void set(T value) {
            super.set(value);
            outcome.complete(value);
          }

          @Override
          protected void setException(Throwable failure) {
            super.setException(failure);
            outcome.completeExceptionally(failure);
          }
        };
    var result = new CompletableFuture<T>();
    var _ =
        outcome
            .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
            .whenComplete((value, failure) -> {
              if (failure == null) {
                result.complete(value);
              } else {
                result.completeExceptionally(
                    failure instanceof TimeoutException
                        ? new PluginException(
                            plugin, "no response within " + limit.toMillis() + " ms", null)
                        : failure);
              }
            });
    try {
      pool.execute(task);
    } catch (RejectedExecutionException full) {
      outcome.completeExceptionally(
          new PluginException(plugin, "too many calls wait for it", null));
    }
    var unusedEnd =
        result.whenComplete((value, failure) -> {
          if (task.cancel(true)) {
            pool.remove(task);
            outcome.cancel(false);
          }
        });
    return result;
  }
}
