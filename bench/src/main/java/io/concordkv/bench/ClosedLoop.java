package io.concordkv.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;

/// Clients that each run one blocking operation after the other, and the times that the operations
/// took.
///
/// @param nanos sorted
public record ClosedLoop(List<Long> nanos, double seconds) {
  /// Runs `operation` with the number of the client, for `seconds`.
  static ClosedLoop run(int clients, double seconds, IntConsumer operation) {
    var nanos = new ConcurrentLinkedQueue<Long>();
    var threads = new ArrayList<Thread>();
    long start = System.nanoTime();
    long end = start + (long) (seconds * 1e9);
    for (int i = 0; i < clients; i++) {
      int client = i;
      threads.add(
          Thread.startVirtualThread(() -> {
            for (long from = System.nanoTime(); from - end < 0; from = System.nanoTime()) {
              operation.accept(client);
              nanos.add(System.nanoTime() - from);
            }
          }));
    }
    threads.forEach(thread -> BenchWaits.await(thread::join));
    return new ClosedLoop(nanos.stream().sorted().toList(), (System.nanoTime() - start) / 1e9);
  }

  /// Runs `operation` with the number of the client for `seconds`, and throws the first exception
  /// of an operation.
  private static ClosedLoop runOrFail(int clients, double seconds, IntConsumer operation) {
    var failure = new AtomicReference<RuntimeException>();
    var result =
        run(
            clients,
            seconds,
            client -> {
              try {
                operation.accept(client);
              } catch (RuntimeException e) {
                failure.compareAndSet(null, e);
              }
            });
    var first = failure.get();
    if (first != null) {
      throw first;
    }
    return result;
  }

  /// Starts a run in the background. Its result fails with the first exception of an operation.
  public static CompletableFuture<ClosedLoop> start(
      int clients, double seconds, Runnable operation) {
    return CompletableFuture.supplyAsync(
        () -> runOrFail(clients, seconds, _ -> operation.run()), Thread::startVirtualThread);
  }

  /// The operations of runs that followed each other.
  static ClosedLoop joined(List<ClosedLoop> runs) {
    return new ClosedLoop(
        runs.stream().flatMap(run -> run.nanos.stream()).sorted().toList(),
        runs.stream().mapToDouble(ClosedLoop::seconds).sum());
  }

  /// Operations a second.
  public double rate() {
    return nanos.size() / seconds;
  }

  /// The time within which a share of the operations ended, in milliseconds.
  ///
  /// @param share 0 to 1
  double millis(double share) {
    if (nanos.isEmpty()) {
      throw new IllegalStateException("no operation has ended");
    }
    return nanos.get((int) Math.min(nanos.size() - 1, share * nanos.size())) / 1e6;
  }
}
