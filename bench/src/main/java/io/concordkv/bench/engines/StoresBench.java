package io.concordkv.bench.engines;

import io.concordkv.base.Check;
import io.concordkv.bench.BenchVariables;
import io.concordkv.bench.report.Medians;
import io.concordkv.bench.report.TablePrinter;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// Compares `ConcordDb` with another embedded store by the CPU time of all threads. Each store runs
/// [StoreWorkloads] in a JVM of its own, with the options of this one.
///
/// Environment variables: TARGETS (`ConcordDb-lsm,rocksdb-lz4`; the ratio is that of the first to
/// the second), COUNT (10,000,000 keys), ROUNDS (1), FILL (`random` or `ordered`), BENCH_DIR.
public final class StoresBench {
  private static final String RUN = "run";
  private static final String REOPEN = "reopen";

  private StoresBench() {}

  /// A child gets its step, its store and its directory as arguments.
  public static void main(String[] arguments) throws IOException, InterruptedException {
    if (arguments.length == 0) {
      compare(BenchVariables.text("TARGETS", "ConcordDb-lsm,rocksdb-lz4").split(",", -1));
      return;
    }
    var workloads =
        new StoreWorkloads(
            AvailableTargets.named(arguments[1]).getFirst(),
            BenchVariables.number("COUNT", 10_000_000),
            Path.of(arguments[2]));
    if (arguments[0].equals(RUN)) {
      workloads.run(BenchVariables.text("FILL", "random").equals("ordered"));
    } else {
      workloads.reopen();
    }
  }

  private static void compare(String[] stores) throws IOException, InterruptedException {
    Check.that(stores.length == 2, "TARGETS names two stores");
    // The figures by row, alternating between the first and the second store.
    var rows = new LinkedHashMap<String, List<Double>>();
    try (var folders = new TargetDirectories(BenchVariables.text("BENCH_DIR", "bench/target"))) {
      for (int round = BenchVariables.number("ROUNDS", 1); round > 0; round--) {
        for (var store : stores) {
          var directory = folders.fresh();
          runChild(RUN, store, directory, rows);
          runChild(REOPEN, store, directory, rows);
          folders.remove(directory);
        }
      }
    }
    var table = new TablePrinter(System.out);
    rows.forEach((name, figures) -> {
      double first = median(figures, 0);
      double second = median(figures, 1);
      table
          .text("lower is better", name)
          .number(stores[0], first, 1)
          .number(stores[1], second, 1)
          .number("ratio", first / second, 2)
          .endRow();
    });
  }

  private static double median(List<Double> figures, int store) {
    var rounds = IntStream.range(0, figures.size() / 2).boxed().toList();
    return Medians.of(rounds, round -> figures.get(2 * round + store));
  }

  private static void runChild(
      String step, String store, Path directory, Map<String, List<Double>> rows)
      throws IOException, InterruptedException {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(StoresBench.class.getName(), step, store, directory.toString()));
    var child = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    try (var lines = child.inputReader()) {
      lines
          .lines()
          .forEach(line -> {
            System.err.println(store + ": " + line);
            var parts = line.split("\t", 2);
            rows.computeIfAbsent(parts[0], _ -> new ArrayList<>()).add(Double.valueOf(parts[1]));
          });
    }
    Check.that(child.waitFor() == 0, "the workloads of each store succeed");
  }
}
