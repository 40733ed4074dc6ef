package io.concordkv.bench.report;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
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

  /// Returns the text of the tables that `rows` prints.
  public static String format(Consumer<TablePrinter> rows) {
    var text = new ByteArrayOutputStream();
    rows.accept(new TablePrinter(new PrintStream(text, true, StandardCharsets.UTF_8)));
    return text.toString(StandardCharsets.UTF_8).stripLeading();
  }

  /// Adds a left-aligned cell to the current row.
  public TablePrinter text(String column, String value) {
    row.add(new Cell(column, "---", value));
    return this;
  }

  /// Adds a right-aligned cell to the current row.
  public TablePrinter figure(String column, String value) {
    row.add(new Cell(column, "---:", value));
    return this;
  }

  /// Adds a right-aligned cell with `decimals` digits after the point. It is empty for NaN and for
  /// infinite values.
  public TablePrinter number(String column, double value, int decimals) {
    return figure(
        column,
        Double.isFinite(value) ? String.format(Locale.ROOT, "%,." + decimals + "f", value) : "");
  }

  /// Adds a number with one digit after the point if it is below 100, and otherwise with none.
  public TablePrinter number(String column, double value) {
    return number(column, value, value < 100 ? 1 : 0);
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
