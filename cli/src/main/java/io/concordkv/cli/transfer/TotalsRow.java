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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/// Detects a first or last row that has the sums of the others, as spreadsheets add it. Rows
/// without numbers do not count, since they may be footnotes.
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

  /// A row with numbers.
  private record Row(long line, long number, JsonNode fields, Map<String, Cell> cells) {
    boolean isLabelled() {
      return fields.valueStream().anyMatch(each -> LABEL.matcher(RowFields.text(each)).matches());
    }
  }

  /// The cells of a column that are not zero: their sum, their count, and the first two.
  private static final class Column {
    double sum;
    long terms;
    double first;
    double second;
  }

  private final Map<String, Column> columns = new HashMap<>();

  /// The last row and the first one, in this order. With a single row, both are the same.
  private List<Row> ends = List.of();

  /// The least number of fields in a row between the ends.
  private int leastFields = Integer.MAX_VALUE;

  /// @param number the number of the row
  void add(long line, long number, JsonNode fields) {
    var cells = new LinkedHashMap<String, Cell>();
    collect("", fields, cells);
    if (cells.isEmpty()) {
      return;
    }
    cells.forEach((name, cell) -> {
      if (cell.value != 0 && (columns.size() < MAX_COLUMNS || columns.containsKey(name))) {
        var column = columns.computeIfAbsent(name, _ -> new Column());
        column.first = column.terms == 0 ? cell.value : column.first;
        column.second = column.terms == 1 ? cell.value : column.second;
        column.sum += cell.value;
        column.terms++;
      }
    });
    if (!ends.isEmpty() && !isFirst(ends.getFirst())) {
      leastFields = Math.min(leastFields, ends.getFirst().fields.size());
    }
    var row = new Row(line, number, fields, cells);
    ends = List.of(row, ends.isEmpty() ? row : ends.getLast());
  }

  private boolean isFirst(Row row) {
    return row.number == ends.getLast().number;
  }

  private static void collect(String path, JsonNode field, Map<String, Cell> cells) {
    if (field.isObject()) {
      field.forEachEntry(
          (name, inner) -> collect(path.isEmpty() ? name : path + "." + name, inner, cells));
      return;
    }
    var text =
        field.isString() ? field.stringValue() : field.isNumber() ? RowFields.text(field) : "";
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

  /// Stops the import if the first or last row has the sums of the others.
  ///
  /// @param untyped see [RowFile#outerUntypedRows]
  void stopIfFound(List<RowFile.UntypedRow> untyped) {
    var labelled = totalsAmong(untyped);
    if (labelled != null) {
      throw RowFile.doubt(
          labelled.line(), "this looks like a totals row. Add --totals=skip to leave it out");
    }
    stopAtSubtotals();
    for (var row : ends) {
      var sums = sums(row, 1);
      if (!sums.isEmpty()) {
        throw RowFile.doubt(
            row.line,
            "this row has the sums of the other rows in %.200s. Add --totals=skip if it is a totals row, or else --totals=keep"
                .formatted(String.join(", ", sums)));
      }
    }
  }

  /// The number of the totals row, or 0 if the file has none. Sums count more than a label.
  long rowToSkip(List<RowFile.UntypedRow> untyped) {
    var labelled = totalsAmong(untyped);
    if (labelled != null) {
      return labelled.number();
    }
    stopAtSubtotals();
    return Stream.concat(
            ends.stream().filter(row -> !sums(row, 1).isEmpty()),
            ends.stream().filter(Row::isLabelled))
        .mapToLong(Row::number)
        .findFirst()
        .orElse(0);
  }

  /// The label of a totals row often stands in a column of IDs or dates.
  private RowFile.@Nullable UntypedRow totalsAmong(List<RowFile.UntypedRow> untyped) {
    return untyped.stream()
        .filter(row ->
            ends.isEmpty()
                || row.number() > ends.getFirst().number
                || row.number() < ends.getLast().number)
        .filter(row -> row.cells().stream().anyMatch(LABEL.asMatchPredicate()))
        .findFirst()
        .orElse(null);
  }

  private void stopAtSubtotals() {
    for (var row : ends) {
      var sums = sums(row, 2);
      if (!sums.isEmpty() && sums(row, 1).isEmpty()) {
        throw RowFile.doubt(
            row.line,
            "this row has the sums of the other rows in %.200s, if some of them are subtotals. Remove the subtotals, or add --totals=keep"
                .formatted(String.join(", ", sums)));
      }
    }
  }

  /// The columns whose sum is in `row`. Returns none if that may be a coincidence.
  ///
  /// @param copies how often a column has each number: twice with subtotals
  private List<String> sums(Row row, int copies) {
    var names = new ArrayList<String>();
    boolean top = isFirst(row);
    var opposite = top ? ends.getFirst() : ends.getLast();
    boolean telling = row.isLabelled();
    boolean incomplete = row.fields.size() < Math.min(leastFields, opposite.fields.size());
    boolean manyTerms = true;
    for (var entry : row.cells.entrySet()) {
      var column = columns.get(entry.getKey());
      var cell = entry.getValue();
      if (column != null && isSum(column, cell, copies)) {
        names.add(entry.getKey());
        long terms = column.terms - 1;
        double firstTerm = top ? column.second : column.first;
        // In a ranking of shares, a leader with one half equals the sum of the others.
        boolean chance =
            (cell.unit == 0 && Math.abs(cell.value) <= SMALL_SUM)
                || (top && (cell.value == 50 || cell.value == 0.5));
        boolean counting = terms == 2 && cell.value == (top ? 1.5 : 3) * firstTerm;
        int digits = Math.max(significantDigits(cell.value), significantDigits(firstTerm));
        telling |= !chance && (incomplete || (!counting && digits >= TELLING_DIGITS));
        manyTerms &= terms > 2 && !chance;
      }
    }
    return telling || (manyTerms && names.size() == row.cells.size()) ? names : List.of();
  }

  private static int significantDigits(double number) {
    return BigDecimal.valueOf(number).stripTrailingZeros().precision();
  }

  private static boolean isSum(Column column, Cell cell, int copies) {
    double size = Math.abs(cell.value);
    long terms = column.terms - 1;
    // A spreadsheet adds the exact numbers, and saves rounded ones.
    double tolerance = Math.min(cell.unit * Math.sqrt((double) terms), size / 50) + size * 1e-12;
    return terms >= 2L * copies
        && size > 0
        && Double.isFinite(size)
        && Math.abs((column.sum - cell.value) / copies - cell.value) <= tolerance;
  }
}
