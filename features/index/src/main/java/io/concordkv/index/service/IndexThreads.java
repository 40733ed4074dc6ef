package io.concordkv.index.service;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// The threads on which Lucene runs. On virtual threads, its long computations would stop all
/// others, such as those of the JSON gateway. Idle threads end.
final class IndexThreads {
  /// The number of threads for queries, and that for indexing.
  static final int COUNT = Math.max(2, Runtime.getRuntime().availableProcessors() / 2);

  private static final int IDLE_SECONDS = 30;

  // The number of indexes and of admitted calls bounds the queues.
  private final ThreadPoolExecutor queries = pool("index-query-", COUNT);
  private final ThreadPoolExecutor indexing = pool("index-write-", COUNT);
  private final ThreadPoolExecutor merges = pool("index-merge-", 1);

  interface Step {
    void run() throws IOException;
  }

  private static ThreadPoolExecutor pool(String name, int threads) {
    var pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name(name, 1).factory());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /// Ends each thread as soon as it is idle. Late work still runs.
  void release() {
    List.of(queries, indexing, merges)
        .forEach(pool -> pool.setKeepAliveTime(1, TimeUnit.MILLISECONDS));
  }

  Executor merges() {
    return merges;
  }

  <T> T query(Callable<T> work) throws IOException {
    return await(queries, work);
  }

  <T> T index(Callable<T> work) throws IOException {
    return await(indexing, work);
  }

  void change(Step step) throws IOException {
    var _ =
        index(() -> {
          step.run();
          return step;
        });
  }

  /// All failures of files become an [IOException].
  private static <T> T await(Executor pool, Callable<T> work) throws IOException {
    var task = new FutureTask<>(work);
    pool.execute(task);
    try {
      return task.get();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new ConcordException(ErrorCode.CANCELED);
    } catch (ExecutionException e) {
      for (var cause = e.getCause(); cause != null; cause = cause.getCause()) {
        if (cause instanceof ConcordException refused) {
          throw refused;
        } else if (cause instanceof IOException
            || cause instanceof FileException
            || cause instanceof CorruptionError) {
          throw new IOException(cause.getMessage(), e);
        }
      }
      throw new IllegalStateException(e.getCause());
    }
  }
}
