package io.concordkv.cli.transfer;

import io.concordkv.cli.rows.RowFields;
import io.concordkv.cli.rows.RowFile;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/// Detects a last row that has the sums of the others, as spreadsheets add it. Rows without numbers
/// do not count, since they may be footnotes.
final class TotalsRow {
  /// The values of `--totals`.
  enum Choice {
    SKIP,
    KEEP
  }

  private static final int MAX_COLUMNS = 1000;

  /// Two numbers add up to a third one this small by chance, as the IDs 1, 2 and 3 do.
  private static final int SMALL_SUM = 10;

  /// A sum of numbers with this many significant digits is hardly a coincidence.
  private static final int TELLING_DIGITS = 3;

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
    double first;
  }

  private final Map<String, Column> columns = new HashMap<>();
  private Map<String, Cell> last = Map.of();
  private JsonNode lastRow = MissingNode.getInstance();
  private long lastLine;
  private long lastNumber;

  /// The least number of fields in a row before the last one.
  private int leastFields = Integer.MAX_VALUE;

  /// @param number the number of the row
  void add(long line, long number, JsonNode row) {
    var cells = new LinkedHashMap<String, Cell>();
    collect("", row, cells);
    if (cells.isEmpty()) {
      return;
    }
    last.forEach((name, cell) -> {
      if (cell.value != 0 && (columns.size() < MAX_COLUMNS || columns.containsKey(name))) {
        var column = columns.computeIfAbsent(name, _ -> new Column());
        column.first = column.terms == 0 ? cell.value : column.first;
        column.sum += cell.value;
        column.terms++;
      }
    });
    leastFields = last.isEmpty() ? leastFields : Math.min(leastFields, lastRow.size());
    last = cells;
    lastNumber = number;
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

  /// Stops the import if the last row has the sums of the others.
  void stopIfFound(RowFile.@Nullable UntypedRow untyped) {
    if (untyped != null && isTotals(untyped)) {
      throw RowFile.doubt(
          untyped.line(), "this looks like a totals row. Add --totals=skip to leave it out");
    }
    stopAtSubtotals();
    var sums = sums(1);
    if (!sums.isEmpty()) {
      throw RowFile.doubt(
          lastLine,
          "this row has the sums of the other rows in %.200s. Add --totals=skip if it is a totals row, or else --totals=keep"
              .formatted(String.join(", ", sums)));
    }
  }

  /// The number of the totals row, or 0 if the file has none.
  long rowToSkip(RowFile.@Nullable UntypedRow untyped) {
    if (untyped != null && isTotals(untyped)) {
      return untyped.number();
    }
    stopAtSubtotals();
    return isLabelled() || !sums(1).isEmpty() ? lastNumber : 0;
  }

  /// The label of a totals row often stands in a column of IDs or dates.
  private boolean isTotals(RowFile.UntypedRow row) {
    return row.number() > lastNumber && row.cells().stream().anyMatch(LABEL.asMatchPredicate());
  }

  private void stopAtSubtotals() {
    var sums = sums(2);
    if (!sums.isEmpty() && sums(1).isEmpty()) {
      throw RowFile.doubt(
          lastLine,
          "this row has the sums of the other rows in %.200s, if some of them are subtotals. Remove the subtotals, or add --totals=keep"
              .formatted(String.join(", ", sums)));
    }
  }

  private boolean isLabelled() {
    return lastRow.valueStream().anyMatch(each -> LABEL.matcher(RowFields.text(each)).matches());
  }

  /// The columns whose sum is in the last row. Returns none if that may be a coincidence.
  ///
  /// @param copies how often a column has each number: twice with subtotals
  private List<String> sums(int copies) {
    var names = new ArrayList<String>();
    boolean telling = isLabelled();
    boolean incomplete = lastRow.size() < leastFields;
    boolean manyTerms = true;
    for (var entry : last.entrySet()) {
      var column = columns.get(entry.getKey());
      var cell = entry.getValue();
      if (column != null && isSum(column, cell, copies)) {
        names.add(entry.getKey());
        boolean small = cell.unit == 0 && Math.abs(cell.value) <= SMALL_SUM;
        boolean counting = column.terms == 2 && column.sum == 3 * column.first;
        int digits = Math.max(significantDigits(cell.value), significantDigits(column.first));
        telling |= !small && (incomplete || (!counting && digits >= TELLING_DIGITS));
        manyTerms &= column.terms > 2 && !small;
      }
    }
    return telling || (manyTerms && names.size() == last.size()) ? names : List.of();
  }

  private static int significantDigits(double number) {
    return BigDecimal.valueOf(number).stripTrailingZeros().precision();
  }

  private static boolean isSum(Column column, Cell cell, int copies) {
    double size = Math.abs(cell.value);
    // A spreadsheet adds the exact numbers, and saves rounded ones.
    double tolerance =
        Math.min(cell.unit * Math.sqrt((double) column.terms), size / 50) + size * 1e-12;
    return column.terms >= 2L * copies
        && size > 0
        && Double.isFinite(size)
        && Math.abs(column.sum / copies - cell.value) <= tolerance;
  }
}
