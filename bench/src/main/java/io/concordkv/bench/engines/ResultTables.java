package io.concordkv.bench.engines;

import io.concordkv.bench.report.Medians;
import io.concordkv.bench.report.TablePrinter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;

/// Prints the results as Markdown tables with one column per target.
final class ResultTables {
  private final Map<String, List<TargetPass>> passes = new LinkedHashMap<>();
  private final Map<String, KilledStore> killed = new LinkedHashMap<>();

  void add(TargetFactory contender, TargetPass pass) {
    passes.computeIfAbsent(contender.name(), _ -> new ArrayList<>()).add(pass);
  }

  void add(TargetFactory contender, KilledStore found) {
    killed.put(contender.name(), found);
  }

  void print() {
    var workloads = rows(pass -> pass.figures().keySet());
    print("operations per second", workloads, this::throughput);
    print("CPU time per operation, us", workloads, this::cpu);
    print("p50 / p99 / p99.9 of a call, us", workloads, this::latencies);
    print(
        "space and time",
        List.of(
            TargetPass.HEAP,
            TargetPass.DISK,
            TargetPass.AMPLIFICATION,
            TargetPass.SUSTAINED_DISK,
            TargetPass.SUSTAINED_AMPLIFICATION,
            TargetPass.SETTLE,
            TargetPass.REOPEN,
            "after a kill: opens in ms",
            "after a kill: share found"),
        this::size);
  }

  private List<String> rows(Function<TargetPass, Iterable<String>> names) {
    var rows = new ArrayList<String>();
    for (var rounds : passes.values()) {
      for (var name : names.apply(rounds.getFirst())) {
        if (!rows.contains(name)) {
          rows.add(name);
        }
      }
    }
    return rows;
  }

  private interface Cell {
    String text(String name, String row);
  }

  private void print(String title, List<String> rows, Cell cell) {
    var table = new TablePrinter(System.out);
    for (var row : rows) {
      table.text(title, row);
      passes.keySet().forEach(name -> table.figure(name, cell.text(name, row)));
      table.endRow();
    }
  }

  private String throughput(String name, String workload) {
    return figure(name, workload, figure -> rate(figure.opsPerSecond()));
  }

  private String cpu(String name, String workload) {
    return figure(name, workload, figure -> micros(figure.cpuMicros()));
  }

  private String latencies(String name, String workload) {
    return figure(name, workload, ResultTables::latencies);
  }

  static String latencies(WorkloadResult figure) {
    return micros(figure.p50Micros())
        + "/"
        + micros(figure.p99Micros())
        + "/"
        + micros(figure.p999Micros());
  }

  private String figure(String name, String workload, Function<WorkloadResult, String> show) {
    var rounds =
        passes.getOrDefault(name, List.of()).stream()
            .map(TargetPass::figures)
            .filter(figures -> figures.containsKey(workload))
            .map(figures -> figures.get(workload))
            .toList();
    return rounds.isEmpty() ? "–" : show.apply(WorkloadResult.median(rounds));
  }

  private String size(String name, String row) {
    var after = killed.get(name);
    if (row.startsWith("after a kill")) {
      if (after == null) {
        return "–";
      }
      if (Double.isNaN(after.openMillis())) {
        return "refused";
      }
      return row.endsWith("ms")
          ? String.format(Locale.ROOT, "%.0f", after.openMillis())
          : String.format(Locale.ROOT, "%.1f %%", 100 * after.share());
    }
    var rounds =
        passes.getOrDefault(name, List.of()).stream()
            .map(TargetPass::sizes)
            .filter(sizes -> sizes.containsKey(row))
            .map(sizes -> sizes.get(row))
            .toList();
    return rounds.isEmpty()
        ? "–"
        : String.format(
            Locale.ROOT,
            row.startsWith(TargetPass.AMPLIFICATION) ? "%.2f" : "%.0f",
            Medians.of(rounds));
  }

  private static String rate(double value) {
    if (value >= 1e6) {
      return String.format(Locale.ROOT, "%.2fM", value / 1e6);
    }
    return value >= 1e4
        ? String.format(Locale.ROOT, "%.0fk", value / 1e3)
        : String.format(Locale.ROOT, "%.0f", value);
  }

  private static String micros(double value) {
    if (Double.isNaN(value)) {
      return "–";
    }
    return String.format(Locale.ROOT, value >= 100 ? "%.0f" : value >= 10 ? "%.1f" : "%.2f", value);
  }
}
