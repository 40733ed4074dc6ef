package io.concordkv.cli.source;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;

/// Executes independent calls at the same time, at most [#LIMIT] at once.
public final class ConcurrentCalls {
  private static final int LIMIT = 16;

  private ConcurrentCalls() {}

  /// A call for one item.
  public interface Call<T> {
    void on(T item) throws InterruptedException;
  }

  /// Returns when all calls have ended.
  ///
  /// @throws RuntimeException the failure of the first failed call in the order of `items`
  public static <T> void forEach(List<T> items, Call<T> call) throws InterruptedException {
    if (items.size() == 1) {
      call.on(items.getFirst());
      return;
    }
    var permits = new Semaphore(LIMIT);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var results = new ArrayList<Future<?>>(items.size());
      for (var item : items) {
        permits.acquire();
        results.add(
            threads.submit(() -> {
              try {
                call.on(item);
              } finally {
                permits.release();
              }
              return null;
            }));
      }
      for (var result : results) {
        result.get();
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException failure) {
        throw failure;
      }
      throw new IllegalStateException(e.getCause());
    }
  }
}
