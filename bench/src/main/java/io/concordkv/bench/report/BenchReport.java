package io.concordkv.bench.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.ToDoubleFunction;

/// All results of a run, as tables and as JSON lines. The tables have medians. The row of another
/// system has the ratios of the first system to it. An unknown figure is an empty cell.
public final class BenchReport {
  /// @param system the measured system
  public record Cell(String system, String workload, int clients) {}

  /// @param first the rounds of the first system; empty in its own row
  private record Row(List<LoadFigures> rounds, List<LoadFigures> first) {
    double median(ToDoubleFunction<LoadFigures> figure) {
      return Medians.of(rounds, figure);
    }

    double ratio(ToDoubleFunction<LoadFigures> figure) {
      return Medians.of(first, figure) / median(figure);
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
    return rows(systems, BenchReport::speeds);
  }

  private static void speeds(TablePrinter table, Row row) {
    table
        .number("ops/s", row.median(LoadFigures::opsPerSecond), 0)
        .number("p50 ms", row.median(LoadFigures::p50Millis), 2)
        .number("p99 ms", row.median(LoadFigures::p99Millis), 2)
        .number("server CPU us/op", row.median(LoadFigures::serverMicros), 1)
        .number("ops/s ratio", row.ratio(LoadFigures::opsPerSecond), 2)
        .number("CPU ratio", row.ratio(LoadFigures::serverMicros), 2)
        .count("errors", row.rounds.stream().mapToLong(LoadFigures::errors).sum());
  }

  /// Returns the time of the leader's loop and the allocated memory.
  public String costTable(List<String> systems) {
    return rows(systems, BenchReport::costs)
        + (rounds.values().stream().anyMatch(BenchReport::isLoopShared) ? SHARED_LOOP : "");
  }

  private static void costs(TablePrinter table, Row row) {
    double loopMicros = row.median(each -> each.cost().loopMicros());
    table
        .figure(
            "leader's loop us/op",
            number(isLoopShared(row.rounds) ? "%.1f *" : "%.1f", loopMicros, ""))
        .number("allocated bytes/op", row.median(each -> each.cost().allocatedBytes()), 0)
        .number("loop ratio", row.ratio(each -> each.cost().loopMicros()), 2)
        .number("allocation ratio", row.ratio(each -> each.cost().allocatedBytes()), 2);
  }

  private static boolean isLoopShared(List<LoadFigures> rounds) {
    return rounds.stream().anyMatch(each -> each.cost().loopShared());
  }

  private String rows(List<String> systems, BiConsumer<TablePrinter, Row> columns) {
    return TablePrinter.format(table ->
        rounds.forEach((cell, first) -> {
          if (!cell.system.equals(systems.getFirst())) {
            return;
          }
          for (var system : systems) {
            var own = rounds.getOrDefault(new Cell(system, cell.workload, cell.clients), List.of());
            var row = new Row(own, system.equals(cell.system) ? List.of() : first);
            table
                .text("workload", cell.workload)
                .figure("clients", Integer.toString(cell.clients))
                .text("system", system);
            columns.accept(table, row);
            table.endRow();
          }
        }));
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
