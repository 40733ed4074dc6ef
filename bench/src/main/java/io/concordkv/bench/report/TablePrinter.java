package io.concordkv.bench.report;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Prints results as Markdown tables, one row at a time. Each cell names its column, and a row
/// starts a new table if its columns differ from those of the previous row. Not thread-safe.
public final class TablePrinter {
  private record Cell(String column, String alignment, String value) {}

  private final PrintStream out;
  private final List<Cell> row = new ArrayList<>();
  private String printedHeader = "";

  public TablePrinter(PrintStream out) {
    this.out = out;
  }

  /// Adds a left-aligned cell to the current row.
  public TablePrinter text(String column, String value) {
    row.add(new Cell(column, "---", value));
    return this;
  }

  /// Adds a right-aligned cell with `decimals` digits after the point. It is empty for NaN.
  public TablePrinter number(String column, double value, int decimals) {
    var text = Double.isNaN(value) ? "" : String.format(Locale.ROOT, "%,." + decimals + "f", value);
    row.add(new Cell(column, "---:", text));
    return this;
  }

  /// Adds a right-aligned cell with a whole number.
  public TablePrinter count(String column, long value) {
    return number(column, (double) value, 0);
  }

  /// Prints the current row, and starts an empty one.
  public void endRow() {
    var header = line(row.stream().map(Cell::column));
    if (!header.equals(printedHeader)) {
      printedHeader = header;
      out.println();
      out.println(header);
      out.println(row.stream().map(Cell::alignment).collect(Collectors.joining("|", "|", "|")));
    }
    out.println(line(row.stream().map(Cell::value)));
    row.clear();
  }

  private static String line(Stream<String> cells) {
    return cells.collect(Collectors.joining(" | ", "| ", " |"));
  }
}
