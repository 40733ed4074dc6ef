package io.concordkv.bench.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/// All results of a run, as tables and as JSON lines. The tables have medians. The row of another
/// system has the ratios of the first system to it. An unknown figure is an empty cell.
public final class BenchReport {
  /// @param system the measured system
  public record Cell(String system, String workload, int clients) {}

  /// @param first the rounds of the first system; empty in its own row
  private record Row(List<LoadFigures> rounds, List<LoadFigures> first) {
    String median(String format, ToDoubleFunction<LoadFigures> figure) {
      return number(format, LoadFigures.median(rounds, figure), "");
    }

    String ratio(ToDoubleFunction<LoadFigures> figure) {
      double ratio = LoadFigures.median(first, figure) / LoadFigures.median(rounds, figure);
      return number("%.2f", ratio, "");
    }
  }

  private static final String SHARED_LOOP =
      """

      * This thread also serves the client connections, so the figure includes their work.
        For the loop alone, set CONCORD_JAVA_OPTS=-XX:ActiveProcessorCount=8.
      """;

  private final Map<Cell, List<LoadFigures>> rounds = new LinkedHashMap<>();

  public void add(Cell cell, LoadFigures figures) {
    rounds.computeIfAbsent(cell, _ -> new ArrayList<>()).add(figures);
  }

  /// Returns the throughput, the latencies and the CPU time.
  public String table(List<String> systems) {
    return """
    | workload | clients | system | ops/s | p50 ms | p99 ms | server CPU us/op | ops/s ratio | CPU ratio | errors |
    |---|---:|---|---:|---:|---:|---:|---:|---:|---:|
    """
        + rows(systems, BenchReport::speeds);
  }

  private static List<String> speeds(Row row) {
    return List.of(
        row.median("%,.0f", LoadFigures::opsPerSecond),
        row.median("%.2f", LoadFigures::p50Millis),
        row.median("%.2f", LoadFigures::p99Millis),
        row.median("%.1f", LoadFigures::serverMicros),
        row.ratio(LoadFigures::opsPerSecond),
        row.ratio(LoadFigures::serverMicros),
        Long.toString(row.rounds.stream().mapToLong(LoadFigures::errors).sum()));
  }

  /// Returns the time of the leader's loop and the allocated memory.
  public String costTable(List<String> systems) {
    return """
    | workload | clients | system | leader's loop us/op | allocated bytes/op | loop ratio | allocation ratio |
    |---|---:|---|---:|---:|---:|---:|
    """
        + rows(systems, BenchReport::costs)
        + (rounds.values().stream().anyMatch(BenchReport::isLoopShared) ? SHARED_LOOP : "");
  }

  private static List<String> costs(Row row) {
    return List.of(
        row.median(isLoopShared(row.rounds) ? "%.1f *" : "%.1f", each -> each.cost().loopMicros()),
        row.median("%,.0f", each -> each.cost().allocatedBytes()),
        row.ratio(each -> each.cost().loopMicros()),
        row.ratio(each -> each.cost().allocatedBytes()));
  }

  private static boolean isLoopShared(List<LoadFigures> rounds) {
    return rounds.stream().anyMatch(each -> each.cost().loopShared());
  }

  private String rows(List<String> systems, Function<Row, List<String>> columns) {
    var text = new StringBuilder();
    rounds.forEach((cell, first) -> {
      if (!cell.system.equals(systems.getFirst())) {
        return;
      }
      for (var system : systems) {
        var own = rounds.getOrDefault(new Cell(system, cell.workload, cell.clients), List.of());
        var row = new Row(own, system.equals(cell.system) ? List.of() : first);
        text.append("| " + cell.workload + " | " + cell.clients + " | " + system + " | ");
        text.append(String.join(" | ", columns.apply(row))).append(" |\n");
      }
    });
    return text.toString();
  }

  private static String number(String format, double value, String unknown) {
    return Double.isFinite(value) ? String.format(Locale.ROOT, format, value) : unknown;
  }

  public static String json(Cell cell, int round, LoadFigures figures) {
    return String.format(
        Locale.ROOT,
        "{\"system\":\"%s\",\"workload\":\"%s\",\"clients\":%d,\"round\":%d,\"ops_per_second\":%.1f,"
            + "\"p50_ms\":%.3f,\"p99_ms\":%.3f,\"server_cpu_us_per_op\":%s,\"loop_cpu_us_per_op\":%s,"
            + "\"loop_serves_connections\":%b,\"allocated_bytes_per_op\":%s,\"operations\":%d,"
            + "\"errors\":%d}",
        cell.system,
        cell.workload,
        cell.clients,
        round,
        figures.opsPerSecond(),
        figures.p50Millis(),
        figures.p99Millis(),
        number("%.2f", figures.serverMicros(), "null"),
        number("%.2f", figures.cost().loopMicros(), "null"),
        figures.cost().loopShared(),
        number("%.0f", figures.cost().allocatedBytes(), "null"),
        figures.operations(),
        figures.errors());
  }
}
