package io.concordkv.bench;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// All results of a run, as a table and as JSON lines.
final class BenchReport {
  /// @param system the measured system
  record Cell(String system, ClientWorkload workload, int clients) {}

  private final Map<Cell, List<LoadFigures>> rounds = new LinkedHashMap<>();

  void add(Cell cell, LoadFigures figures) {
    rounds.computeIfAbsent(cell, _ -> new ArrayList<>()).add(figures);
  }

  List<LoadFigures> rounds(Cell cell) {
    return rounds.getOrDefault(cell, List.of());
  }

  /// Returns the medians of `ours` and of the other systems, with the ratio of `ours` to each.
  String table(String ours, List<String> systems) {
    var text = new StringBuilder();
    text.append("| workload | clients | system | ops/s | p50 ms | p99 ms | server CPU us/op |");
    text.append(" ops/s ratio | CPU ratio | errors |\n");
    text.append("|---|---:|---|---:|---:|---:|---:|---:|---:|---:|\n");
    for (var cell : rounds.keySet()) {
      if (!cell.system.equals(ours)) {
        continue;
      }
      for (var system : systems) {
        var other = new Cell(system, cell.workload, cell.clients);
        boolean compare = !system.equals(ours);
        text.append(row(other, rounds(other), compare ? rounds(cell) : List.of()));
      }
    }
    return text.toString();
  }

  /// Formats a row. With `ours`, it includes the ratio of `ours` to this system.
  private static String row(Cell cell, List<LoadFigures> figures, List<LoadFigures> ours) {
    double ops = LoadFigures.median(figures, LoadFigures::opsPerSecond);
    double cpu = LoadFigures.median(figures, LoadFigures::serverMicros);
    boolean compare = !ours.isEmpty();
    return String.format(
        Locale.ROOT,
        "| %s | %d | %s | %,.0f | %.2f | %.2f | %.1f | %s | %s | %d |%n",
        cell.workload.label,
        cell.clients,
        cell.system,
        ops,
        LoadFigures.median(figures, LoadFigures::p50Millis),
        LoadFigures.median(figures, LoadFigures::p99Millis),
        cpu,
        compare ? ratio(LoadFigures.median(ours, LoadFigures::opsPerSecond) / ops) : "",
        compare ? ratio(LoadFigures.median(ours, LoadFigures::serverMicros) / cpu) : "",
        figures.stream().mapToLong(LoadFigures::errors).sum());
  }

  private static String ratio(double value) {
    return String.format(Locale.ROOT, "%.2f", value);
  }

  static String json(Cell cell, int round, LoadFigures figures) {
    return String.format(
        Locale.ROOT,
        "{\"system\":\"%s\",\"workload\":\"%s\",\"clients\":%d,\"round\":%d,\"ops_per_second\":%.1f,"
            + "\"p50_ms\":%.3f,\"p99_ms\":%.3f,\"server_cpu_us_per_op\":%.2f,\"operations\":%d,"
            + "\"errors\":%d}",
        cell.system,
        cell.workload.label,
        cell.clients,
        round,
        figures.opsPerSecond(),
        figures.p50Millis(),
        figures.p99Millis(),
        figures.serverMicros(),
        figures.operations(),
        figures.errors());
  }
}
