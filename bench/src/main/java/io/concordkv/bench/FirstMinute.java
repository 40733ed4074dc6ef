package io.concordkv.bench;

import io.concordkv.bench.process.ProcessMemory;
import io.concordkv.bench.process.ServerCpu;
import io.concordkv.bench.report.Medians;
import io.concordkv.bench.report.TablePrinter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Measures new nodes: how long they take to start and to restart, their first puts, and the memory
/// and processor time of idle ones. Each figure comes from new processes with new data. Each round
/// runs the systems one after the other, and starts with a different one.
final class FirstMinute {
  /// One kind of measurement. Each starts a cluster of its own.
  enum Step {
    START,
    SLICES,
    LOAD,
    SINGLE,
    LONE,
    IDLE,
    MEMORY;

    static final String ALL =
        Stream.of(values())
            .map(step -> step.name().toLowerCase(Locale.ROOT))
            .collect(Collectors.joining(","));

    static List<Step> parse(String names) {
      return Stream.of(names.split(",", -1))
          .filter(name -> !name.isEmpty())
          .map(name -> {
            try {
              return valueOf(name.toUpperCase(Locale.ROOT));
            } catch (IllegalArgumentException unknown) {
              throw new IllegalArgumentException("no step " + name + "; there are " + ALL);
            }
          })
          .toList();
    }
  }

  /// One row of the table.
  enum Figure {
    START("start of three nodes until all are healthy", "ms"),
    SLICE_1("puts of 100 clients, seconds 0 to 10", "puts/s"),
    SLICE_2("the same, seconds 10 to 20", "puts/s"),
    SLICE_3("the same, seconds 20 to 30", "puts/s"),
    SLICE_4("the same, seconds 30 to 40", "puts/s"),
    SLICES_CPU("the same, processor time in all 40 seconds", "us/put"),
    SLICES_MEMORY("the same, resident memory of a node at the end", "MB"),
    LOAD("first 100,000 puts of three nodes, 1000 clients", "puts/s"),
    RESTART("SIGKILL of all three with 100,000 keys, until all are healthy", "ms"),
    SINGLE("first 20,000 puts of a single node, 100 clients", "puts/s"),
    SINGLE_CPU("the same, processor time", "us/put"),
    LONE("puts of one client after a minute", "puts/s"),
    LONE_CPU("the same, processor time", "us/put"),
    IDLE_CPU("three idle nodes, processor use", "% of a core"),
    IDLE_MEMORY("an idle node, resident memory", "MB"),
    LOADED_MEMORY("a node after two minutes of puts, resident memory", "MB");

    final String label;
    final String unit;

    Figure(String label, String unit) {
      this.label = label;
      this.unit = unit;
    }
  }

  /// A system and the program that starts one node of it.
  record Target(String name, Path binary) {}

  private static final int LOAD_PUTS = 100_000;
  private static final int SINGLE_PUTS = 20_000;
  private static final long SETTLE_MILLIS = 5_000;
  private static final long SLICE_MILLIS = 10_000;
  private static final long IDLE_MILLIS = 10_000;
  private static final long MINUTE_MILLIS = 60_000;

  private final List<Target> targets;
  private final Path directory;
  private final ClusterAccess access;
  private final Map<Figure, Map<String, List<Double>>> figures = new EnumMap<>(Figure.class);

  FirstMinute(List<Target> targets, Path directory, boolean tls) {
    this.access = new ClusterAccess(tls, false);
    this.targets = targets;
    this.directory = directory;
  }

  /// Measures each step `rounds` times, after one `START` and `LOAD` of each system that warm up
  /// the load program and are not counted.
  void run(List<Step> steps, int rounds) {
    targets.forEach(this::load);
    figures.clear();
    for (var step : steps) {
      for (int round = 0; round < rounds; round++) {
        for (var target : round % 2 == 0 ? targets : targets.reversed()) {
          take(step, target);
        }
      }
    }
  }

  private void take(Step step, Target target) {
    switch (step) {
      case START -> start(target, BenchCluster.NODES).close();
      case SLICES -> slices(target);
      case LOAD -> load(target);
      case SINGLE -> single(target);
      case LONE -> lone(target);
      case IDLE -> idle(target);
      case MEMORY -> memory(target);
    }
  }

  private BenchCluster start(Target target, int nodes) {
    long from = System.nanoTime();
    var cluster =
        BenchCluster.launch(target.name, target.binary, directory.resolve("first"), nodes, access);
    try {
      cluster.awaitHealthy();
      if (nodes > 1) {
        add(Figure.START, target, millisSince(from));
      }
      return cluster;
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  private void slices(Target target) {
    try (var cluster = start(target, BenchCluster.NODES)) {
      long cpu = ServerCpu.micros(cluster.processIds());
      long puts = 0;
      for (var slice : EnumSet.range(Figure.SLICE_1, Figure.SLICE_4)) {
        var figures = LoadMeasurement.take(cluster, ClientWorkload.PUT, 100, 0, SLICE_MILLIS);
        add(slice, target, figures.opsPerSecond());
        puts += figures.operations();
      }
      cpu = ServerCpu.micros(cluster.processIds()) - cpu;
      add(Figure.SLICES_CPU, target, (double) cpu / puts);
      add(Figure.SLICES_MEMORY, target, residentMegabytes(cluster));
    }
  }

  private void load(Target target) {
    try (var cluster = start(target, BenchCluster.NODES)) {
      add(Figure.LOAD, target, LOAD_PUTS / seconds(put(cluster, LOAD_PUTS, 1000)));
      long from = System.nanoTime();
      cluster.crash();
      cluster.awaitHealthy();
      add(Figure.RESTART, target, millisSince(from));
    }
  }

  private void single(Target target) {
    try (var cluster = start(target, 1)) {
      long cpu = ServerCpu.micros(cluster.processIds());
      long nanos = put(cluster, SINGLE_PUTS, 100);
      cpu = ServerCpu.micros(cluster.processIds()) - cpu;
      add(Figure.SINGLE, target, SINGLE_PUTS / seconds(nanos));
      add(Figure.SINGLE_CPU, target, (double) cpu / SINGLE_PUTS);
    }
  }

  private void lone(Target target) {
    try (var cluster = start(target, BenchCluster.NODES)) {
      var figures =
          LoadMeasurement.take(cluster, ClientWorkload.PUT, 1, MINUTE_MILLIS, IDLE_MILLIS);
      add(Figure.LONE, target, figures.opsPerSecond());
      add(Figure.LONE_CPU, target, figures.serverMicros());
    }
  }

  private void idle(Target target) {
    try (var cluster = start(target, BenchCluster.NODES)) {
      BenchCluster.pause(SETTLE_MILLIS);
      long cpu = ServerCpu.micros(cluster.processIds());
      BenchCluster.pause(IDLE_MILLIS);
      cpu = ServerCpu.micros(cluster.processIds()) - cpu;
      add(Figure.IDLE_CPU, target, cpu / 10.0 / IDLE_MILLIS);
      add(Figure.IDLE_MEMORY, target, residentMegabytes(cluster));
    }
  }

  private void memory(Target target) {
    try (var cluster = start(target, BenchCluster.NODES)) {
      LoadMeasurement.prepare(cluster, ClientWorkload.PUT, 100, 2 * MINUTE_MILLIS);
      BenchCluster.pause(SETTLE_MILLIS);
      add(Figure.LOADED_MEMORY, target, residentMegabytes(cluster));
    }
  }

  /// Sends this many puts and returns the nanoseconds until the last response.
  private static long put(BenchCluster cluster, int count, int clients) {
    try (var channels = cluster.connect(clients)) {
      var tally = new AnswerCounter();
      var load = ClientWorkload.newKeys(channels, tally, clients, count);
      long from = System.nanoTime();
      channels.run(load::start);
      while (!channels.ask(load::idle)) {
        BenchCluster.pause(1);
      }
      long nanos = System.nanoTime() - from;
      if (tally.errors() > 0) {
        throw new IllegalStateException(
            cluster.name + ": " + tally.errors() + " puts failed: " + tally.lastError());
      }
      return nanos;
    }
  }

  private static double residentMegabytes(BenchCluster cluster) {
    var bytes = cluster.processIds().stream().mapToLong(ProcessMemory::resident);
    return bytes.average().orElse(0) / (1 << 20);
  }

  private static double millisSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e6;
  }

  private static double seconds(long nanos) {
    return (double) nanos / TimeUnit.SECONDS.toNanos(1);
  }

  private void add(Figure figure, Target target, double value) {
    figures
        .computeIfAbsent(figure, _ -> new LinkedHashMap<>())
        .computeIfAbsent(target.name, _ -> new ArrayList<>())
        .add(value);
    System.err.printf(
        Locale.ROOT, "%s: %s %.1f %s%n", target.name, figure.label, value, figure.unit);
  }

  /// Prints the medians, a row for each figure that was taken, and the ratio of the first system to
  /// the second one.
  void print() {
    var table = new TablePrinter(System.out);
    figures.forEach((figure, systems) -> {
      table.text("", figure.label).text("unit", figure.unit);
      var medians = new ArrayList<Double>();
      for (var target : targets) {
        medians.add(Medians.of(systems.getOrDefault(target.name, List.of())));
        table.number(target.name, medians.getLast());
      }
      if (medians.size() > 1) {
        table.number("ratio", medians.get(0) / medians.get(1), 2);
      }
      table.endRow();
    });
  }
}
