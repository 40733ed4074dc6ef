package io.concordkv.bench.tenants;

import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.BenchVariables;
import io.concordkv.bench.ClusterAccess;
import io.concordkv.bench.process.ProcessMemory;
import io.concordkv.bench.process.ServerCpu;
import io.concordkv.bench.report.TablePrinter;
import io.concordkv.bench.stalls.SteadyClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/// Measures a quiet tenant beside a flood of another one, the flooding tenant itself, the cost of
/// admission, and the memory and CPU time of small control planes.
///
/// Environment variables: ETCD (a program to measure beside this build), WORKLOADS (the rows; all
/// of them if empty), SECONDS_PER (10 for each measurement), PREPARE (10 seconds of load before
/// it), MEMBERS (1 or 3), COUNT (100 control planes), ETCDS (10 separate etcds), FLAGS, BENCH_DIR.
public final class TenantsBench {
  private static final List<String> ROWS =
      List.of(
          "puts",
          "commits",
          "lists",
          "watches",
          "connections",
          "one-keyspace",
          "cost",
          "control-planes",
          "limit-2x",
          "limit-10x",
          "capacity-2x",
          "shares");

  private static final TablePrinter TABLE = new TablePrinter(System.out);
  private static final int QUIET_RATE = 200;

  private final long measuredMillis = BenchVariables.number("SECONDS_PER", 10) * 1000L;
  private final long prepareMillis = BenchVariables.number("PREPARE", 10) * 1000L;
  private final int nodes = BenchVariables.number("MEMBERS", 1);
  private final String system;
  private final Path binary;

  private TenantsBench(String system, Path binary) {
    this.system = system;
    this.binary = binary;
  }

  public static void main(String[] arguments) throws IOException {
    var chosen = System.getenv().getOrDefault("WORKLOADS", "");
    var rows = chosen.isEmpty() ? ROWS : List.of(chosen.split(",", -1));
    var own = new TenantsBench("concordkv", BenchCluster.root().resolve("bin/etcd"));
    if (!ROWS.containsAll(rows) || (own.nodes != 1 && own.nodes != BenchCluster.NODES)) {
      System.err.println("bench: MEMBERS must be 1 or 3, and WORKLOADS some of " + ROWS);
      System.exit(2);
    }
    var systems = new ArrayList<>(List.of(own));
    var etcd = BenchVariables.etcd();
    if (etcd != null) {
      systems.add(new TenantsBench("etcd", etcd));
    }
    for (var row : rows) {
      switch (row) {
        case "limit-2x" -> own.overload(row, load -> load.aboveLimit(2, 1));
        case "limit-10x" -> own.overload(row, load -> load.aboveLimit(10, 50));
        case "capacity-2x" -> own.overload(row, OverloadRows::aboveCapacity);
        case "shares" -> own.overload(row, OverloadRows::shares);
        case "commits" -> own.flood(row);
        case "cost" -> own.cost();
        case "control-planes" -> {
          own.controlPlanes(1, BenchVariables.number("COUNT", 100));
          if (etcd != null) {
            systems.getLast().controlPlanes(BenchVariables.number("ETCDS", 10), 1);
          }
        }
        default -> systems.forEach(each -> each.flood(row));
      }
    }
    System.exit(0);
  }

  private BenchCluster start(int number) {
    return start(number, nodes);
  }

  private BenchCluster start(int number, int members) {
    var directory = BenchCluster.directory("tenants").resolve(system + "-" + number);
    var cluster = BenchCluster.launch(system, binary, directory, members, ClusterAccess.OPEN);
    try {
      cluster.awaitHealthy();
      return cluster;
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  /// Limits and capacity are those of one member.
  private void overload(String row, Consumer<OverloadRows> measure) {
    try (var cluster = start(0, 1)) {
      measure.accept(
          new OverloadRows(
              cluster, prepareMillis / 1e3, measuredMillis / 1e3, TABLE.text("load", row)));
    }
  }

  private void flood(String row) {
    boolean shared = row.equals("one-keyspace");
    var kind = TenantFlood.Kind.valueOf(shared ? "PUTS" : row.toUpperCase(Locale.ROOT));
    try (var cluster = start(0);
        var channels = cluster.connect(1)) {
      var quiet = BenchTenant.create(channels, "quiet");
      var busy = shared ? quiet : BenchTenant.create(channels, "busy");
      warmUp(cluster, quiet);
      try (var lease = new TenantLease(cluster, quiet);
          var client = new SteadyClient(cluster.connect(1), quiet.headers(), QUIET_RATE)) {
        BenchCluster.pause(1000);
        long failed = client.take().errors();
        BenchCluster.pause(measuredMillis);
        var calm = client.take();
        try (var flood = new TenantFlood(cluster, busy, kind)) {
          BenchCluster.pause(prepareMillis);
          var onset = client.take();
          long calls = flood.calls();
          BenchCluster.pause(measuredMillis);
          var during = client.take();
          TABLE
              .text("flood", row)
              .text("system", system)
              .number("p50 before, ms", calm.p50Millis(), 1)
              .number("p50 during, ms", during.p50Millis(), 1)
              .number("p99 before, ms", calm.p99Millis(), 1)
              .number("p99 during, ms", during.p99Millis(), 1)
              .number("p99 ratio", during.p99Millis() / calm.p99Millis(), 1)
              .number("slowest at the onset, ms", onset.maxMillis(), 0)
              .count("failed", failed + calm.errors() + onset.errors() + during.errors())
              .text("lease", lease.state())
              .number("flood, calls/s", (flood.calls() - calls) * 1000.0 / measuredMillis, 0)
              .endRow();
        }
      }
    }
  }

  private void warmUp(BenchCluster cluster, BenchTenant tenant) {
    try (var _ = new SteadyClient(cluster.connect(1), tenant.headers(), 10 * QUIET_RATE)) {
      BenchCluster.pause(prepareMillis);
    }
  }

  private void cost() {
    double serverNanos;
    try (var cluster = start(0);
        var channels = cluster.connect(1)) {
      var tenant = BenchTenant.create(channels, "quiet");
      try (var client = new SteadyClient(cluster.connect(1), tenant.headers(), 25 * QUIET_RATE)) {
        BenchCluster.pause(prepareMillis);
        client.take();
        long micros = ServerCpu.micros(cluster.processIds());
        BenchCluster.pause(measuredMillis);
        micros = ServerCpu.micros(cluster.processIds()) - micros;
        serverNanos = 1000.0 * micros / client.take().requests();
      }
    }
    double nanos = AdmissionCost.nanosPerCall();
    TABLE
        .number("admission, ns per call", nanos, 0)
        .number("server CPU, ns per call", serverNanos, 0)
        .number("share of admission, %", 100 * nanos / serverNanos, 2)
        .endRow();
  }

  private void controlPlanes(int clusterCount, int tenantsEach) {
    var clusters = new ArrayList<BenchCluster>();
    try (var planes = new ControlPlanes()) {
      for (int i = 0; i < clusterCount; i++) {
        clusters.add(start(i));
        planes.add(clusters.getLast(), tenantsEach);
      }
      BenchCluster.pause(prepareMillis);
      var processes = clusters.stream().flatMap(each -> each.processIds().stream()).toList();
      long micros = ServerCpu.micros(processes);
      BenchCluster.pause(measuredMillis);
      micros = ServerCpu.micros(processes) - micros;
      int tenants = clusterCount * tenantsEach;
      long bytes = processes.stream().mapToLong(ProcessMemory::proportional).sum();
      TABLE
          .text("system", system)
          .count("control planes", tenants)
          .number("memory of each, MiB", bytes / 1048576.0 / tenants, 1)
          .number("CPU of each, % of a core", micros / 10.0 / measuredMillis / tenants, 2)
          .count("failed", planes.failures())
          .endRow();
    } finally {
      clusters.forEach(BenchCluster::close);
    }
  }
}
