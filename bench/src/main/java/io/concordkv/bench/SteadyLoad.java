package io.concordkv.bench;

import io.concordkv.bench.process.ServerCpu;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/// The results of callers that each repeat an operation. Operations before the start and after the
/// end of the measurement keep the load steady, and do not count.
///
/// @param rate the successful operations a second
/// @param cores the CPU time of the servers in a second
record SteadyLoad(double rate, double cores, double slowestMillis, long failed) {
  static SteadyLoad measure(
      List<Long> servers, int callers, double leadSeconds, double seconds, Runnable operation) {
    var done = new AtomicLong();
    var failed = new AtomicLong();
    var slowestNanos = new AtomicLong();
    Runnable counted =
        () -> {
          long start = System.nanoTime();
          try {
            operation.run();
            done.incrementAndGet();
            slowestNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
          } catch (RuntimeException failure) {
            if (failed.getAndIncrement() == 0) {
              System.err.println("bench: " + failure);
            }
          }
        };
    var load =
        Thread.ofPlatform()
            .start(() -> {
              var _ = ClosedLoop.run(callers, leadSeconds + seconds, _ -> counted.run());
            });
    BenchCluster.pause((long) (leadSeconds * 1000));
    long start = System.nanoTime();
    long micros = ServerCpu.micros(servers);
    long before = done.get();
    BenchCluster.pause((long) (seconds * 1000));
    double elapsed = (System.nanoTime() - start) / 1e9;
    double rate = (done.get() - before) / elapsed;
    double cores = (ServerCpu.micros(servers) - micros) / 1e6 / elapsed;
    BenchWaits.await(load::join);
    return new SteadyLoad(rate, cores, slowestNanos.get() / 1e6, failed.get());
  }

  /// The CPU time of the servers for one operation.
  double cpuMillis() {
    return 1000 * cores / rate;
  }
}
