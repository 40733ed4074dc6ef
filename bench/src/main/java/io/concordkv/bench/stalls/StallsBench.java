package io.concordkv.bench.stalls;

import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.BenchVariables;
import io.concordkv.bench.ClusterAccess;
import io.concordkv.bench.report.TablePrinter;
import io.grpc.Metadata;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// Measures what other clients notice of a long operation. A steady client sends puts and reads at
/// a fixed rate, before, during and after each operation.
///
/// Environment variables: ETCD (a program to measure beside this build), COUNT (1,000,000 keys;
/// leases and watches are a tenth), WORKLOADS (the operations; all of them if empty), RATE (200
/// requests a second), SETTLE (10 seconds between the preparation of an operation and its
/// measurement), STEADY (30 seconds before), QUIET (2 seconds after), PREPARE (10 seconds of
/// requests before the first operation), FLAGS (of the servers), BENCH_DIR.
public final class StallsBench {
  private final int count = BenchVariables.number("COUNT", 1_000_000);
  private final int rate = BenchVariables.number("RATE", 200);
  private final long settleMillis = BenchVariables.number("SETTLE", 10) * 1000L;
  private final long steadyMillis = BenchVariables.number("STEADY", 30) * 1000L;
  private final long quietMillis = BenchVariables.number("QUIET", 2) * 1000L;
  private final long prepareMillis = BenchVariables.number("PREPARE", 10) * 1000L;
  private final List<LongOperation> operations =
      LongOperation.parse(BenchVariables.text("WORKLOADS", ""));
  private final StallsReport report = new StallsReport();
  private final TablePrinter progress = new TablePrinter(System.err);

  private StallsBench() {}

  public static void main(String[] arguments) throws IOException {
    try {
      var bench = new StallsBench();
      var etcd = BenchVariables.etcd();
      bench.measure(
          "concordkv", BenchCluster.root().resolve("bin/etcd"), BenchCluster.directory("stalls"));
      if (etcd != null) {
        bench.measure("etcd", etcd, BenchCluster.directory("stalls-etcd"));
      }
      System.err.println();
      System.out.print(bench.report.table());
    } catch (IllegalArgumentException mistake) {
      System.err.println("bench: " + mistake.getMessage());
      System.exit(2);
    }
    System.exit(0);
  }

  private void measure(String name, Path binary, Path directory) {
    try (var cluster =
        BenchCluster.start(name, binary, directory, new ClusterAccess(false, true))) {
      try (var client = new SteadyClient(cluster.connect(1), new Metadata(), 10 * rate)) {
        BenchCluster.pause(prepareMillis);
        client.take();
      }
      for (var operation : operations) {
        var row = measure(cluster, operation);
        report.add(row);
        StallsReport.print(progress, row);
      }
    }
  }

  private StallsReport.Row measure(BenchCluster cluster, LongOperation operation) {
    try (var store = new MeasuredStore(cluster, count, settleMillis + steadyMillis)) {
      operation.prepare(store);
      try (var client = new SteadyClient(cluster.connect(1), operation.headers(), rate)) {
        // The compilers and the flushes of the preparation would count as a light load's latency.
        BenchCluster.pause(settleMillis);
        client.take();
        BenchCluster.pause(steadyMillis);
        var before = client.take();
        long from = System.nanoTime();
        operation.run(store);
        double seconds = (System.nanoTime() - from) / 1e9;
        var during = client.take();
        BenchCluster.pause(quietMillis);
        return new StallsReport.Row(
            operation.label, cluster.name, seconds, before, during, client.take());
      }
    }
  }
}
