package io.concordkv.bench.stalls;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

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

  static String header() {
    return """
    | operation | system | seconds | p50 ms | p99 ms | max ms | max before | max after | errors | p50 before | p99 before |
    |---|---|---:|---:|---:|---:|---:|---:|---:|---:|---:|
    """;
  }

  static String format(Row row) {
    return String.format(
        Locale.ROOT,
        "| %s | %s | %.1f | %.1f | %.1f | %.0f | %.0f | %.0f | %d | %.1f | %.1f |%n",
        row.operation,
        row.system,
        row.seconds,
        row.during.p50Millis(),
        row.during.p99Millis(),
        row.during.maxMillis(),
        row.before.maxMillis(),
        row.after.maxMillis(),
        row.before.errors() + row.during.errors() + row.after.errors(),
        row.before.p50Millis(),
        row.before.p99Millis());
  }

  /// The rows of an operation stand together, in the order of the first system.
  String table() {
    var text = new StringBuilder(header());
    rows.stream()
        .map(Row::operation)
        .distinct()
        .forEach(operation ->
            rows.stream()
                .filter(row -> row.operation.equals(operation))
                .forEach(row -> text.append(format(row))));
    return text.toString();
  }
}
