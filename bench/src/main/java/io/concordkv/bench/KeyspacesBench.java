package io.concordkv.bench;

import io.concordkv.bench.process.ProcessMemory;
import io.concordkv.bench.process.ServerCpu;
import io.concordkv.bench.report.TablePrinter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.function.ToLongFunction;

/// Measures many small keyspaces on three nodes: the time of their creation, memory and CPU time
/// while they are idle, and the time until all of them serve again after SIGKILL of all nodes. With
/// ETCD=path, it then measures one etcd cluster of three nodes for each keyspace.
///
/// Environment variables: COUNT (1000 keyspaces; 20 with ETCD), KEYS (10 in each), CLIENTS (16 that
/// create and read at a time), SETTLE (30 seconds before idle nodes are measured), SECONDS_PER (20
/// seconds of idle time), BENCH_DIR.
public final class KeyspacesBench {
  /// Their 300 processes need some gigabytes.
  private static final int MAX_ETCD_CLUSTERS = 100;

  private final TablePrinter table = new TablePrinter(System.out);
  private final int count;
  private final int keys = BenchVariables.number("KEYS", 10);
  private final int clients = BenchVariables.number("CLIENTS", 16);
  private final long settleMillis = BenchVariables.number("SETTLE", 30) * 1000L;
  private final long idleMillis = BenchVariables.number("SECONDS_PER", 20) * 1000L;

  /// The heading of the results that are being measured.
  private String title = "";

  private KeyspacesBench(int count) {
    this.count = count;
  }

  public static void main(String[] arguments) throws IOException {
    var etcd = BenchVariables.etcd();
    int count = BenchVariables.number("COUNT", etcd == null ? 1000 : 20);
    if (etcd != null && count > MAX_ETCD_CLUSTERS) {
      System.err.println(
          "each etcd cluster has three processes: give a COUNT up to " + MAX_ETCD_CLUSTERS);
      System.exit(2);
    }
    var bench = new KeyspacesBench(count);
    bench.measureKeyspaces();
    if (etcd != null) {
      bench.measureClusters(etcd);
    }
    System.exit(0);
  }

  private void measureKeyspaces() {
    title = String.format(Locale.ROOT, "%,d keyspaces in one cluster", count);
    try (var stores = new SmallStores(count, clients, true)) {
      long from = System.nanoTime();
      stores.start(BenchCluster.root().resolve("bin/etcd"));
      double started = seconds(from);
      long empty = liveHeap(stores);
      from = System.nanoTime();
      stores.createKeyspaces();
      print("keyspaces created per second", count / seconds(from), 0);
      stores.awaitAll(0);
      print("start until all serve, s", started + seconds(from), 1);
      fillAndIdle(stores);
      long perReplica = (liveHeap(stores) - empty) / BenchCluster.NODES / count;
      print("live heap per replica, bytes", (double) perReplica, 0);
      crashAndIdle(stores);
    }
  }

  private void measureClusters(Path etcd) {
    title = String.format(Locale.ROOT, "%,d etcd clusters", count);
    try (var stores = new SmallStores(count, clients, false)) {
      long from = System.nanoTime();
      stores.start(etcd);
      stores.awaitAll(0);
      print("start until all serve, s", seconds(from), 1);
      fillAndIdle(stores);
      crashAndIdle(stores);
    }
  }

  private void fillAndIdle(SmallStores stores) {
    long from = System.nanoTime();
    stores.fill(keys);
    print("writing " + keys + " keys to each, puts/s", count * keys / seconds(from), 0);
    idle(stores, "idle");
  }

  private void crashAndIdle(SmallStores stores) {
    long from = System.nanoTime();
    stores.crash();
    print("SIGKILL of all processes, until they serve, s", seconds(from), 1);
    stores.awaitAll(keys);
    print("the same, until all stores respond, s", seconds(from), 1);
    idle(stores, "idle after the restart");
  }

  /// Prints the use of each of three machines, if each had one replica of all stores.
  private void idle(SmallStores stores, String phase) {
    BenchCluster.pause(settleMillis);
    var processes = stores.processIds();
    long cpu = ServerCpu.micros(processes);
    long from = System.nanoTime();
    BenchCluster.pause(idleMillis);
    cpu = ServerCpu.micros(processes) - cpu;
    print(phase + ": CPU, % of a core", cpu / 1e4 / seconds(from) / BenchCluster.NODES, 2);
    print(phase + ": resident memory, MB", megabytesPerMachine(stores, ProcessMemory::resident), 0);
    print(
        phase + ": proportional memory, MB",
        megabytesPerMachine(stores, ProcessMemory::proportional),
        0);
  }

  private static int megabytesPerMachine(SmallStores stores, ToLongFunction<Long> bytes) {
    return (int) ((stores.processIds().stream().mapToLong(bytes).sum() / BenchCluster.NODES) >> 20);
  }

  private static long liveHeap(SmallStores stores) {
    return stores.processIds().stream().mapToLong(ProcessMemory::liveHeap).sum();
  }

  private static double seconds(long sinceNanos) {
    return (System.nanoTime() - sinceNanos) / 1e9;
  }

  private void print(String figure, double value, int decimals) {
    table.text(title, figure).number("result", value, decimals).endRow();
  }
}
