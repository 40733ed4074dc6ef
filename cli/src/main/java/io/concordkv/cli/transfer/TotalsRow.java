package io.concordkv.cli.transfer;

import io.concordkv.cli.rows.RowFields;
import io.concordkv.cli.rows.RowFile;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/// Detects a last row that has the sums of the others, as spreadsheets add it. Rows without numbers
/// do not count, since they may be footnotes.
final class TotalsRow {
  private static final int MAX_COLUMNS = 1000;

  /// Two numbers add up to a third one this small by chance, as the IDs 1, 2 and 3 do.
  private static final int SMALL_SUM = 10;

  private static final Pattern NUMBER = Pattern.compile("-?\\d{1,18}(\\.\\d{1,18})?");
  private static final Pattern AMOUNT =
      Pattern.compile("-?\\p{Sc}\\h?-?\\d[\\d.,'\\h]{0,24}|-?\\d[\\d.,'\\h]{0,24}[\\p{Sc}%]");
  private static final Pattern LABEL =
      Pattern.compile("(?iu)\\W*(grand |sub)?(totale?s?|sum|summe|gesamt|合计|总计|合計|итого)\\W*");

  /// @param unit the value of its last decimal place, or 0 for an integer
  private record Cell(double value, double unit) {}

  private static final class Column {
    double sum;
    long terms;
  }

  private final Map<String, Column> columns = new HashMap<>();
  private Map<String, Cell> last = Map.of();
  private JsonNode lastRow = MissingNode.getInstance();
  private long lastLine;

  void add(long line, JsonNode row) {
    var cells = new LinkedHashMap<String, Cell>();
    collect("", row, cells);
    if (cells.isEmpty()) {
      return;
    }
    last.forEach((name, cell) -> {
      if (cell.value != 0 && (columns.size() < MAX_COLUMNS || columns.containsKey(name))) {
        var column = columns.computeIfAbsent(name, _ -> new Column());
        column.sum += cell.value;
        column.terms++;
      }
    });
    last = cells;
    lastLine = line;
    lastRow = row;
  }

  private static void collect(String path, JsonNode field, Map<String, Cell> cells) {
    if (field.isObject()) {
      field.forEachEntry(
          (name, inner) -> collect(path.isEmpty() ? name : path + "." + name, inner, cells));
      return;
    }
    var text = field.isString() ? field.stringValue() : field.isNumber() ? field.toString() : "";
    if (field.isString() && AMOUNT.matcher(text).matches()) {
      // The amounts of a column have the same decimal places, so their digits add up.
      double digits = Double.parseDouble(text.replaceAll("\\D", ""));
      cells.put(path, new Cell(text.contains("-") ? -digits : digits, 0));
    } else if (field.isNumber() || NUMBER.matcher(text).matches()) {
      int point = text.indexOf('.');
      double unit = point < 0 ? 0 : Math.pow(10, point + 1 - text.length());
      cells.put(path, new Cell(Double.parseDouble(text), unit));
    }
  }

  /// Warns if the last row has the sum of a column.
  void report(RowFile file) {
    var names = last.entrySet().stream().filter(each -> isSum(each.getKey(), each.getValue()));
    var found = names.map(Map.Entry::getKey).toList();
    if (!found.isEmpty()) {
      file.note(
          lastLine,
          "warning: this row has the sums of the other rows in %.200s, and is imported like them. If it is a totals row, remove it and its key"
              .formatted(String.join(", ", found)));
    }
  }

  private boolean isSum(String name, Cell cell) {
    var column = columns.get(name);
    if (column == null || column.terms < 2 || cell.value == 0) {
      return false;
    }
    boolean labelled =
        lastRow.valueStream().anyMatch(each -> LABEL.matcher(RowFields.text(each)).matches());
    double size = Math.abs(cell.value);
    // A spreadsheet adds the exact numbers, and saves rounded ones.
    double tolerance =
        Math.min(cell.unit * Math.sqrt((double) column.terms), size / 50) + size * 1e-12;
    boolean unlikely = labelled || column.terms > 2 || size > SMALL_SUM || cell.unit > 0;
    // With subtotals, the column has each number twice.
    return (unlikely && Math.abs(column.sum - cell.value) <= tolerance)
        || (column.terms > 3
            && (labelled || size > SMALL_SUM)
            && Math.abs(column.sum / 2 - cell.value) <= tolerance);
  }
}
