package io.concordkv.bench;

import io.concordkv.bench.process.ServerCpu;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/// Takes one figure.
public final class LoadMeasurement {
  private static final long DRAIN_SECONDS = 30;

  private LoadMeasurement() {}

  /// Runs a workload without looking.
  public static void prepare(
      BenchCluster cluster, ClientWorkload workload, int clients, long millis) {
    try (var channels = cluster.connect(clients)) {
      var load = workload.load(channels, new AnswerCounter(), clients);
      onLoop(channels, load::start);
      BenchCluster.pause(millis);
      onLoop(channels, load::stop);
      drain(channels, load);
    }
  }

  /// The warm-up starts when every connection has had a response, so no figure has a handshake.
  static LoadFigures take(
      BenchCluster cluster,
      ClientWorkload workload,
      int clients,
      long warmupMillis,
      long measureMillis) {
    try (var channels = cluster.connect(clients)) {
      channels.awaitResponses();
      var tally = new AnswerCounter();
      var load = workload.load(channels, tally, clients);
      onLoop(channels, load::start);
      BenchCluster.pause(warmupMillis);

      onLoop(channels, () -> tally.count(true));
      long cpu = ServerCpu.micros(cluster.processIds());
      long from = System.nanoTime();
      BenchCluster.pause(measureMillis);
      onLoop(channels, () -> tally.count(false));
      long elapsed = System.nanoTime() - from;
      cpu = ServerCpu.micros(cluster.processIds()) - cpu;

      onLoop(channels, load::stop);
      drain(channels, load);
      if (tally.errors() > 0) {
        System.err.println(
            cluster.name
                + " "
                + workload.label
                + ": "
                + tally.errors()
                + " x "
                + tally.lastError());
      }
      return LoadFigures.of(tally.nanos(), elapsed, cpu, tally.errors());
    }
  }

  private static void drain(ClientChannels channels, ClientLoad load) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(DRAIN_SECONDS);
    while (!ask(channels, load::idle) && System.nanoTime() - deadline < 0) {
      BenchCluster.pause(5);
    }
  }

  static void onLoop(ClientChannels channels, Runnable task) {
    ask(
        channels,
        () -> {
          task.run();
          return true;
        });
  }

  static <T> T ask(ClientChannels channels, Callable<T> question) {
    return channels.ask(question);
  }
}
