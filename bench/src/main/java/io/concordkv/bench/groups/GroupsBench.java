package io.concordkv.bench.groups;

import com.sun.management.OperatingSystemMXBean;
import io.concordkv.base.real.RealDirectories;
import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.report.TablePrinter;
import io.concordkv.raft.Configuration;
import io.concordkv.transport.memory.MemoryNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Measures three nodes with many groups in one process: CPU time and heap of idle groups, with and
/// without quiescence, and the throughput for different numbers of active groups.
///
/// Environment variables: COUNT (10000), AWAKE (1000: groups measured without quiescence), ACTIVE
/// (1000), SECONDS_PER (10), BENCH_DIR.
public final class GroupsBench {
  private static final int NODES = 3;
  private static final int UNDER_WAY = 256;
  private static final int UNDER_WAY_EACH = 64;
  private static final int QUIESCE_TICKS = 10;
  private static final Configuration ALL = Configuration.of(List.of(1L, 2L, 3L));
  private static final OperatingSystemMXBean PROCESS =
      (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

  private final TablePrinter table = new TablePrinter(System.out);
  private final Path directory;
  private final long measureMillis;

  private GroupsBench(Path directory, long measureMillis) {
    this.directory = directory;
    this.measureMillis = measureMillis;
  }

  public static void main(String[] arguments) {
    var environment = System.getenv();
    int groups = Integer.parseInt(environment.getOrDefault("COUNT", "10000"));
    int awake = Integer.parseInt(environment.getOrDefault("AWAKE", "1000"));
    int active = Integer.parseInt(environment.getOrDefault("ACTIVE", "1000"));
    long seconds = Long.parseLong(environment.getOrDefault("SECONDS_PER", "10"));
    var directory =
        Path.of(environment.getOrDefault("BENCH_DIR", "bench/target/groups")).toAbsolutePath();
    var bench = new GroupsBench(directory, seconds * 1000);
    bench.idle(groups, QUIESCE_TICKS);
    if (awake > 0) {
      bench.idle(awake, QUIESCE_TICKS);
      bench.idle(awake, 0);
    }
    if (active > 0) {
      bench.active(active);
    }
  }

  private void idle(int groups, int quiesceTicks) {
    long before = usedHeap();
    var nodes = open(groups, quiesceTicks);
    try {
      if (quiesceTicks > 0) {
        await(() -> nodes.stream().allMatch(node -> node.quiesced() == groups));
      } else {
        BenchCluster.pause(3000);
      }
      long heap = (usedHeap() - before) / ((long) NODES * groups);
      long cpu = PROCESS.getProcessCpuTime();
      long from = System.nanoTime();
      BenchCluster.pause(measureMillis);
      double cores = (double) (PROCESS.getProcessCpuTime() - cpu) / (System.nanoTime() - from);
      table
          .count("idle groups", groups)
          .text("quiescence", quiesceTicks > 0 ? "on" : "off")
          .number("CPU per node, % of a core", 100 * cores / NODES, 2)
          .count("heap per replica, bytes", heap)
          .endRow();
    } finally {
      nodes.forEach(GroupsNode::close);
    }
  }

  private void active(int groups) {
    var nodes = open(groups, QUIESCE_TICKS);
    try {
      measure(nodes, groups, 1); // warms up
      for (int active = 1; active <= groups; active *= 10) {
        table
            .count("groups", groups)
            .count("active groups", active)
            .count("commands in flight", Math.max(UNDER_WAY, active))
            .number("commands/s", measure(nodes, active, Math.max(1, UNDER_WAY / active)), 0)
            .number(
                "commands/s with " + UNDER_WAY_EACH + " in flight per group",
                measure(nodes, active, UNDER_WAY_EACH),
                0)
            .endRow();
      }
    } finally {
      nodes.forEach(GroupsNode::close);
    }
  }

  private double measure(List<GroupsNode> nodes, int active, int each) {
    nodes.forEach(node -> node.work(active, each));
    BenchCluster.pause(2000);
    long count = nodes.stream().mapToLong(GroupsNode::applied).sum();
    long from = System.nanoTime();
    BenchCluster.pause(measureMillis);
    count = nodes.stream().mapToLong(GroupsNode::applied).sum() - count;
    double seconds = (System.nanoTime() - from) / 1e9;
    nodes.forEach(GroupsNode::rest);
    BenchCluster.pause(500);
    return count / seconds;
  }

  private List<GroupsNode> open(int groups, int quiesceTicks) {
    deleteTree(directory);
    var network = new MemoryNetwork(1 << 20, 1 << 30);
    var nodes = new ArrayList<GroupsNode>();
    for (long id : ALL.voters()) {
      nodes.add(
          GroupsNode.open(network, id, ALL, groups, quiesceTicks, directory.resolve("node" + id)));
    }
    await(() -> {
      long led = 0;
      for (var node : nodes) {
        long here = node.led();
        if (here < 0) {
          return false;
        }
        led += here;
      }
      return led == groups;
    });
    return nodes;
  }

  private static long usedHeap() {
    for (int i = 0; i < 3; i++) {
      System.gc();
      BenchCluster.pause(200);
    }
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  private interface Condition {
    boolean holds();
  }

  private static void await(Condition condition) {
    long deadline = System.nanoTime() + 600_000_000_000L;
    while (!condition.holds()) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException("the groups do not become idle");
      }
      BenchCluster.pause(200);
    }
  }

  private static void deleteTree(Path directory) {
    try {
      RealDirectories.deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
