package io.concordkv.cli.rows;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.print.CsvOutput;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

/// The type of a column. It sees all cells first, then decides, and then converts them.
///
/// A column has a type if more than half of its cells have it; rows with other cells are refused.
/// So one typing error does not turn all numbers into text.
final class CsvColumn {
  private static final Set<String> MISSING =
      Set.of("", "-", "–", "—", "na", "n/a", "#n/a", "nan", "null", "none", "\\n");

  private enum Type {
    TEXT,
    NUMBER,
    DATE,
    TIME,
    BOOLEAN
  }

  /// The cells with a type that has two readings, such as the two decimal marks.
  private static final class Readings {
    private long cells;
    private long onlyFirst;
    private long onlySecond;

    /// The place of the first cell whose readings differ; null: none.
    private @Nullable String ambiguous;

    boolean add(@Nullable Object first, @Nullable Object second, long line, String cell) {
      if (first == null && second == null) {
        return false;
      }
      cells++;
      if (second == null) {
        onlyFirst++;
      } else if (first == null) {
        onlySecond++;
      } else if (ambiguous == null && !first.equals(second)) {
        ambiguous = "line " + line + ": " + cell;
      }
      return true;
    }

    /// Positive if cells prove only the first reading, negative for the second, and otherwise 0.
    int proof() {
      return Long.signum(onlyFirst) - Long.signum(onlySecond);
    }
  }

  private final String name;
  private final RowOptions options;
  private final boolean exact;
  private final Readings numbers = new Readings();
  private final Readings dates = new Readings();
  private long cells;
  private long booleans;
  private long amounts;
  private boolean codes;
  private boolean timeOfDay;
  private @Nullable String shortYear;

  /// Whether numbers have a decimal point, or dates begin with the day.
  private boolean firstReading;

  /// @param exact whether the cells are text, with their spaces
  CsvColumn(String name, RowOptions options, boolean exact) {
    this.name = name;
    this.options = options;
    this.exact = exact;
  }

  String name() {
    return name;
  }

  void observe(long line, String raw) {
    var cell = RowFields.trimmed(raw);
    var lower = cell.toLowerCase(Locale.ROOT);
    if (exact || MISSING.contains(lower)) {
      return;
    }
    cells++;
    if (numbers.add(NumberCells.parse(cell, true), NumberCells.parse(cell, false), line, cell)) {
      codes |= NumberCells.isCode(cell);
    } else if (lower.equals("true") || lower.equals("false")) {
      booleans++;
    } else {
      observeDate(line, cell);
      amounts += NumberCells.hasUnit(cell) ? 1 : 0;
    }
  }

  private void observeDate(long line, String cell) {
    var first = DateCells.parse(cell, true, options.zone);
    var second = DateCells.parse(cell, false, options.zone);
    if (dates.add(first, second, line, cell)) {
      timeOfDay |=
          !Objects.requireNonNull(first == null ? second : first)
                  .atZone(options.zone)
                  .toLocalTime()
                  .equals(LocalTime.MIDNIGHT)
              || (cell.contains(":") && !options.zone.equals(ZoneOffset.UTC));
      if (shortYear == null && DateCells.hasShortYear(cell)) {
        shortYear = "line " + line + ": " + cell;
      }
    }
  }

  private Type type() {
    if (2 * numbers.cells > cells && !codes) {
      return Type.NUMBER;
    } else if (2 * dates.cells > cells) {
      return timeOfDay ? Type.TIME : Type.DATE;
    }
    return 2 * booleans > cells ? Type.BOOLEAN : Type.TEXT;
  }

  /// Chooses the reading: by an option, by its own cells, or by those of all columns.
  void decide(List<CsvColumn> all, char separator) {
    switch (type()) {
      case NUMBER -> {
        var others =
            all.stream().filter(each -> each.type() == Type.NUMBER).map(each -> each.numbers);
        // Programs that write a decimal comma separate cells with semicolons.
        boolean usual =
            separator != ';' && numbers.ambiguous != null && numbers.ambiguous.contains(".");
        firstReading =
            options.decimal != null
                ? options.decimal == RowOptions.DecimalMark.POINT
                : choose(numbers, others, usual, "--decimal=point or --decimal=comma");
      }
      case DATE, TIME -> {
        var orders = "--date-order=dmy or --date-order=mdy";
        if (options.dateOrder == null && shortYear != null) {
          throw ambiguous(shortYear, orders + " for the years 1969 to 2068");
        }
        firstReading =
            options.dateOrder != null
                ? options.dateOrder == RowOptions.DateOrder.DMY
                : choose(dates, all.stream().map(each -> each.dates), false, orders);
      }
      case TEXT, BOOLEAN -> {}
    }
  }

  private boolean choose(Readings own, Stream<Readings> all, boolean usuallyFirst, String remedy) {
    if (own.ambiguous == null || own.proof() != 0) {
      return own.onlyFirst >= own.onlySecond;
    }
    int proof = all.mapToInt(Readings::proof).distinct().sum();
    if (own.onlyFirst > 0 || (proof == 0 && !usuallyFirst)) {
      throw ambiguous(own.ambiguous, remedy);
    }
    return proof >= 0;
  }

  private CommandFailure ambiguous(String place, String remedy) {
    return RowFile.invalid(
        place
            + " in the column "
            + name
            + " has several readings. Add "
            + remedy
            + ", or --text="
            + name);
  }

  /// Returns null for a missing value.
  ///
  /// @throws RefusedRow if the cell lacks the type of the column
  @Nullable JsonNode value(String raw) {
    var nodes = JsonNodeFactory.instance;
    var cell = exact ? raw : RowFields.trimmed(raw);
    var type = type();
    if (!exact
        && (type == Type.TEXT ? cell.isEmpty() : MISSING.contains(cell.toLowerCase(Locale.ROOT)))) {
      return null;
    }
    return switch (type) {
      case TEXT -> nodes.stringNode(CsvOutput.original(cell));
      case NUMBER -> nodes.numberNode(require(NumberCells.parse(cell, firstReading), cell));
      case BOOLEAN ->
          nodes.booleanNode(
              require(
                  Map.of("true", true, "false", false).get(cell.toLowerCase(Locale.ROOT)), cell));
      case DATE, TIME -> {
        var time = require(DateCells.parse(cell, firstReading, options.zone), cell);
        yield nodes.stringNode(
            type == Type.TIME
                ? time.toString()
                : LocalDate.ofInstant(time, options.zone).toString());
      }
    };
  }

  private <T> T require(@Nullable T value, String cell) {
    if (value == null) {
      throw new RefusedRow(
          "\"%.60s\" does not fit the column %s; --text=%s keeps all its cells as text"
              .formatted(cell, this, name));
    }
    return value;
  }

  @Override
  public String toString() {
    return name
        + " ("
        + type().name().toLowerCase(Locale.ROOT)
        + (2 * amounts > cells ? "; warning: remove its units to get numbers)" : ")");
  }
}
