package io.concordkv.bench;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/// Blocking calls of many clients at a time.
public final class ParallelTasks {
  private ParallelTasks() {}

  /// Runs `task` once for each number below `size`, in `threads` virtual threads. Returns after the
  /// last one. If a task fails, its thread ends, and the others complete the remaining numbers.
  public static void run(int size, int threads, IntConsumer task) {
    var next = new AtomicInteger();
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      var running =
          IntStream.range(0, threads)
              .<Future<?>>mapToObj(_ ->
                  executor.submit(() -> {
                    for (int i = next.getAndIncrement(); i < size; i = next.getAndIncrement()) {
                      task.accept(i);
                    }
                  }))
              .toList();
      for (var each : running) {
        each.get();
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
