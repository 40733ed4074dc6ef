package io.concordkv.sim.scale;

import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.TreeMap;

/// Measures the writes of one simulated cluster, under a light load and then under full load.
///
/// Each event of a node's loop costs [#EVENT], whatever it does: a request, a frame, a timer, or
/// the result of a worker. So the run shows how the protocols spread their work, and not the speed
/// of real machines. Disks and links have delays, but no limit of their rate.
///
/// Only the light load shows differences between the nodes. Under full load all are busy, and a
/// node with more work makes larger batches.
final class ScaleRun {
  private static final Duration EVENT = Duration.ofNanos(50_000);
  private static final int FULL_CLIENTS_PER_NODE = 24;

  /// Time in which the groups wake and the queues fill.
  private static final Duration WARM_UP = Duration.ofMillis(100);

  private final Simulation simulation;
  private final ScaleCluster cluster;
  private final ScaleClients clients;
  private final Duration measured;

  /// The number of events by the name of a node's loop.
  private final TreeMap<String, Long> events = new TreeMap<>();

  /// @param light with one client for each node
  /// @param failed the number of failed writes
  record Loads(ScaleFigures light, ScaleFigures full, long failed) {
    /// The writes of each node under full load, compared with `smaller`. Linear growth gives 1.
    double ofLinear(Loads smaller) {
      return full.writesPerNode() / smaller.full.writesPerNode();
    }
  }

  private ScaleRun(long seed, int nodes, int twoShardPercent, Duration measured) {
    this.measured = measured;
    simulation = new Simulation(seed).withoutFaultSites();
    cluster = new ScaleCluster(simulation, nodes);
    clients = new ScaleClients(cluster, simulation.random("clients"), twoShardPercent);
  }

  /// @param twoShardPercent the share of the writes that are commits over two shards
  /// @param measured the virtual time of each load
  static Loads measure(long seed, int nodes, int twoShardPercent, Duration measured) {
    return new ScaleRun(seed, nodes, twoShardPercent, measured).run();
  }

  private Loads run() {
    cluster.charge(EVENT);
    simulation.observe(
        () -> events.computeIfPresent(simulation.lastRan(), (_, count) -> count + 1));
    clients.add(1);
    var light = figures();
    clients.add(FULL_CLIENTS_PER_NODE - 1);
    var full = figures();
    return new Loads(light, full, clients.failed());
  }

  private ScaleFigures figures() {
    simulation.runFor(WARM_UP);
    long writesBefore = clients.completed();
    long framesBefore = cluster.frames();
    long entriesBefore = cluster.entries();
    cluster.loops().forEach(loop -> events.put(loop, 0L));
    simulation.runFor(measured);
    double writes = (double) (clients.completed() - writesBefore);
    var counts = events.values().stream().mapToLong(Long::longValue).summaryStatistics();
    return new ScaleFigures(
        writes * 1e9 / measured.toNanos() / cluster.nodes().size(),
        (cluster.frames() - framesBefore) / writes,
        (cluster.entries() - entriesBefore) / writes,
        counts.getAverage() * EVENT.toNanos() / measured.toNanos(),
        counts.getMax() / counts.getAverage());
  }
}
