package io.concordkv.bench.stalls;

import io.concordkv.bench.report.TablePrinter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The latencies of the steady client around each operation, as a table.
final class StallsReport {
  /// @param seconds the duration of the operation
  record Row(
      String operation,
      String system,
      double seconds,
      SteadyLatencies before,
      SteadyLatencies during,
      SteadyLatencies after) {}

  private final List<Row> rows = new ArrayList<>();

  void add(Row row) {
    rows.add(row);
  }

  static void print(TablePrinter table, Row row) {
    table
        .text("operation", row.operation)
        .text("system", row.system)
        .number("seconds", row.seconds, 1)
        .number("p50 ms", row.during.p50Millis(), 1)
        .number("p99 ms", row.during.p99Millis(), 1)
        .number("max ms", row.during.maxMillis(), 0)
        .number("max before", row.before.maxMillis(), 0)
        .number("max after", row.after.maxMillis(), 0)
        .count("errors", row.before.errors() + row.during.errors() + row.after.errors())
        .number("p50 before", row.before.p50Millis(), 1)
        .number("p99 before", row.before.p99Millis(), 1)
        .endRow();
  }

  /// The rows of an operation stand together, in the order of the first system.
  String table() {
    var operations = rows.stream().map(Row::operation).distinct().toList();
    var sorted =
        rows.stream()
            .sorted(Comparator.comparingInt(row -> operations.indexOf(row.operation)))
            .toList();
    return TablePrinter.format(table -> sorted.forEach(row -> print(table, row)));
  }
}
