package io.concordkv.bench;

import io.concordkv.bench.process.LoopThread;
import io.concordkv.bench.process.ScrapedMetrics;
import io.concordkv.bench.process.ServerCpu;
import io.concordkv.bench.report.LoadFigures;
import io.concordkv.bench.report.LoadFigures.Cost;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/// Takes one figure.
public final class LoadMeasurement {
  private static final long DRAIN_SECONDS = 30;

  private LoadMeasurement() {}

  /// Runs a workload without looking.
  public static void prepare(
      MeasuredCluster cluster, ClientWorkload workload, int clients, long millis) {
    try (var channels = cluster.connect(clients)) {
      var load = workload.load(channels, cluster.prefix(), new AnswerCounter(), clients);
      try {
        channels.run(load::start);
        BenchCluster.pause(millis);
      } finally {
        stop(channels, load);
      }
      load.release();
    }
  }

  /// Reads no metrics, which would be a large part of the work of new nodes.
  static LoadFigures take(
      MeasuredCluster cluster,
      ClientWorkload workload,
      int clients,
      long warmupMillis,
      long measureMillis) {
    return take(cluster, List::of, workload, clients, warmupMillis, measureMillis);
  }

  /// The warm-up starts when every connection has had a response, so no figure has a handshake.
  ///
  /// The metrics are read before and after the load, so their figures include the warm-up. A
  /// reading is work for the servers. Two readings in a row measure it, and it is subtracted.
  static LoadFigures take(
      MeasuredCluster cluster,
      Supplier<List<ScrapedMetrics>> metrics,
      ClientWorkload workload,
      int clients,
      long warmupMillis,
      long measureMillis) {
    try (var channels = cluster.connect(clients)) {
      channels.awaitResponses(cluster.prefix());
      var tally = new AnswerCounter();
      var load = workload.load(channels, cluster.prefix(), tally, clients);
      var first = metrics.get();
      var before = metrics.get();
      int leader = leader(before);
      var loop = leader < 0 ? Optional.<LoopThread>empty() : cluster.loop(leader);
      Clocks used;
      try {
        channels.run(load::start);
        BenchCluster.pause(warmupMillis);
        channels.run(() -> tally.count(true));
        var from = Clocks.read(cluster, loop);
        BenchCluster.pause(measureMillis);
        channels.run(() -> tally.count(false));
        used = Clocks.read(cluster, loop).since(from);
      } finally {
        stop(channels, load);
      }
      var after = metrics.get();
      load.release();

      if (tally.errors() > 0) {
        System.err.println(
            cluster.name()
                + " "
                + workload.label
                + ": "
                + tally.errors()
                + " x "
                + tally.lastError());
      }
      var readings = new Readings(first, before, after);
      long counted = tally.nanos().getTotalCount();
      var cost =
          new Cost(
              cluster.processIds().isEmpty()
                  ? Cost.each(1e6 * readings.growth(ScrapedMetrics::cpuSeconds), tally.answers())
                  : Cost.each((double) used.serverMicros, counted),
              leader == leader(after) ? Cost.each(used.loopMicros, counted) : Double.NaN,
              loop.filter(LoopThread::shared).isPresent(),
              Cost.each(readings.growth(ScrapedMetrics::allocatedBytes), tally.answers()));
      return LoadFigures.of(tally.nanos(), used.nanos, cost, tally.errors());
    }
  }

  private record Clocks(long nanos, long serverMicros, double loopMicros) {
    static Clocks read(MeasuredCluster cluster, Optional<LoopThread> loop) {
      return new Clocks(
          System.nanoTime(),
          ServerCpu.micros(cluster.processIds()),
          loop.map(LoopThread::micros).orElse(Double.NaN));
    }

    Clocks since(Clocks start) {
      return new Clocks(
          nanos - start.nanos, serverMicros - start.serverMicros, loopMicros - start.loopMicros);
    }
  }

  /// The position of the leader; -1 without one.
  private static int leader(List<ScrapedMetrics> members) {
    return members.stream().map(ScrapedMetrics::leader).toList().indexOf(true);
  }

  /// Two readings of all members before a load, and one after it.
  record Readings(
      List<ScrapedMetrics> first, List<ScrapedMetrics> before, List<ScrapedMetrics> after) {
    /// The growth of a counter by the load alone.
    double growth(ToDoubleFunction<ScrapedMetrics> counter) {
      double start = before.stream().mapToDouble(counter).sum();
      double reading = start - first.stream().mapToDouble(counter).sum();
      double load = after.stream().mapToDouble(counter).sum() - start - reading;
      return load > 0 ? load : Double.NaN;
    }
  }

  /// Waits for the pending requests, so that none writes after the deletion of the keys.
  private static void stop(ClientChannels channels, ClientLoad load) {
    channels.run(load::stop);
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DRAIN_SECONDS);
    while (!channels.ask(load::idle) && System.nanoTime() - deadline < 0) {
      BenchCluster.pause(5);
    }
  }
}
