package io.concordkv.cli.rows;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/// The cells of a column that look like numbers: whether they are quantities, and their decimal
/// mark.
final class ColumnNumbers {
  private static final String OPTIONS = "--decimal=point or --decimal=comma";
  private static final String OCTET = "(1?\\d?\\d|2[0-4]\\d|25[0-5])";

  /// Leading zeros, long ids, international phone numbers and IP addresses.
  private static final Pattern CODE =
      Pattern.compile(
          "[-+−]?(0\\d.*|\\d{16,})|\\+(\\h?\\d){8,}|\\+\\d{1,3}\\.\\d{9,}|"
              + OCTET
              + "(\\."
              + OCTET
              + "){3}");

  /// Spellings of both quantities and identifiers: `+49`, `12E3`, `1.`.
  private static final Pattern DOUBTFUL = Pattern.compile("\\+[\\d\\h]+|\\d+[eE]\\d+|\\d+[.,]");

  /// A version, a phone number, or millions in a country with a decimal comma.
  private static final Pattern DOTTED = Pattern.compile("\\+?\\d+\\.\\d+\\.[\\d.]+");

  private final CellReadings readings = new CellReadings();
  private final RowOptions options;
  private final char separator;
  private final DigitGroups groups = new DigitGroups();
  private final CommaPairs lists = new CommaPairs();
  private boolean hasSpaces;
  private boolean codes;
  private boolean doubtful;
  private long dotted;
  private boolean hasPoints;
  private boolean hasCommas;

  /// Whether a cell is negative or certainly has a fraction.
  private boolean measured;

  /// The cells such as `1,2`, which have a decimal comma or are a list.
  private long pairs;

  /// The first cell that has a point or a comma.
  private CellReadings.@Nullable Example marked;

  private boolean point;

  /// Whether the cells count as fractions, although they could be sorted lists.
  private boolean presumed;

  ColumnNumbers(RowOptions options, char separator) {
    this.options = options;
    this.separator = separator;
  }

  /// Returns false if the cell is no number.
  boolean observe(long line, String cell) {
    var withPoint = NumberCells.literal(cell, true);
    var withComma = NumberCells.literal(cell, false);
    boolean number = readings.add(withPoint, withComma, line, cell);
    lists.observe(cell, number);
    if (!number) {
      return false;
    }
    groups.observe(cell);
    hasSpaces |= cell.contains(" ");
    hasPoints |= cell.contains(".");
    hasCommas |= cell.contains(",");
    codes = codes || CODE.matcher(cell).matches();
    doubtful = doubtful || DOUBTFUL.matcher(cell).matches();
    measured |= isMeasure(withPoint) && isMeasure(withComma);
    if (withPoint == null && DOTTED.matcher(cell).matches()) {
      dotted++;
    } else if (withPoint == null && CommaPairs.isPair(cell)) {
      pairs++;
    }
    if ((hasPoints || hasCommas) && marked == null) {
      marked = new CellReadings.Example(line, cell);
    }
    return true;
  }

  private static boolean isMeasure(@Nullable String literal) {
    return literal == null || literal.contains("-") || literal.contains(".");
  }

  long cells() {
    return readings.cells;
  }

  /// Whether no cell would lose its meaning as a number.
  boolean areQuantities() {
    boolean mayBeGroups =
        options.decimal == RowOptions.DecimalMark.COMMA
            || readings.onlySecond > dotted
            || (separator == ';' && readings.onlyFirst == 0 && readings.cells > dotted);
    boolean mayBeCodes = doubtful || (hasSpaces && !groups.bySpaces());
    boolean ofLists = options.decimal == null && lists.areLists() && !hasPoints;
    return !codes && !ofLists && (!mayBeCodes || measured) && (dotted == 0 || mayBeGroups);
  }

  /// Chooses the decimal mark by the cells and the separator. Returns null if that succeeds.
  ///
  /// @param declared whether the cells must be numbers
  /// @param named whether the user names the column in `--number`
  CellReadings.@Nullable Doubt decide(boolean declared, boolean named) {
    var ambiguous = readings.ambiguous;
    if (options.decimal != null) {
      point = options.decimal == RowOptions.DecimalMark.POINT;
      return null;
    }
    boolean decided =
        (ambiguous == null || readings.proof() != 0)
            ? decideByCells(declared, named)
            : decideBySeparator(declared);
    var example = ambiguous == null ? marked : ambiguous;
    return decided || example == null ? null : new CellReadings.Doubt(example, OPTIONS);
  }

  private boolean decideByCells(boolean declared, boolean named) {
    point = readings.onlyFirst >= readings.onlySecond;
    if (point) {
      return hasPoints || !hasCommas || declared || groups.byCommas();
    } else if (dotted == readings.onlySecond) {
      return separator == ';' && groups.byPoints();
    } else if (pairs + dotted == readings.onlySecond) {
      presumed = !declared && dotted == 0 && lists.mayBeSortedLists();
      return separator != ','
          && (declared ? named || !lists.areLists() : !lists.mayBeLists(separator == ';'));
    }
    return separator != ',' || readings.ambiguous == null || !hasPoints;
  }

  private boolean decideBySeparator(boolean declared) {
    point = separator != ';';
    if (readings.onlyFirst > 0 || (hasPoints && hasCommas)) {
      return false;
    }
    return switch (separator) {
      case ',' -> hasPoints ? !groups.byPoints() : groups.byCommas();
      case ';' -> hasPoints ? groups.byPoints() : declared && !groups.hasHundreds();
      default -> hasPoints && declared && !groups.hasHundreds();
    };
  }

  /// Whether [#decide] has found fractions with a decimal comma, which are no lists.
  boolean showsDecimalComma() {
    return !point && hasCommas && !presumed;
  }

  /// The doubt that remains after [#decide] unless another column [#showsDecimalComma].
  CellReadings.@Nullable Doubt presumption() {
    return presumed && marked != null
        ? new CellReadings.Doubt(marked, "--decimal=comma if it is not a list")
        : null;
  }

  /// Shows a reading that depends on the separator, for the list of columns.
  String remark() {
    var example = readings.ambiguous;
    if (example == null
        || options.decimal != null
        || readings.proof() != 0
        || (separator == ',' && hasPoints)) {
      return "";
    }
    return "; %s is read with --decimal=%s as %s"
        .formatted(
            example.cell(), point ? "point" : "comma", NumberCells.literal(example.cell(), point));
  }

  /// Returns the cell as a number, or null if it is none with the decimal mark of the column.
  @Nullable JsonNode value(String cell) {
    var literal = NumberCells.literal(cell, point);
    return literal == null ? null : LiteralNumber.node(literal);
  }
}
