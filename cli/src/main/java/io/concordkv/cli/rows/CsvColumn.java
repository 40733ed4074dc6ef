package io.concordkv.cli.rows;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.BooleanNode;
import tools.jackson.databind.node.StringNode;

/// The type of a column. It sees all cells first, then decides, and then converts them.
///
/// A column has a type if more than half of its cells have it; rows with other cells are refused.
/// So one typing error does not turn all numbers into text.
final class CsvColumn {
  private static final Set<String> MISSING =
      Set.of("-", "–", "—", "na", "n/a", "#n/a", "nan", "null", "none", "\\n");
  private static final Map<String, JsonNode> BOOLEANS =
      Map.of("true", BooleanNode.TRUE, "false", BooleanNode.FALSE);

  private enum Type {
    TEXT,
    NUMBER,
    DATE,
    TIME,
    BOOLEAN
  }

  private final String name;

  /// Whether the cells are text, with their spaces.
  private final boolean exact;

  /// Whether the receiver needs numbers or times, so a cell with two readings cannot stay text.
  private final boolean measurement;

  private final boolean declaredNumber;

  /// The cells that `--missing` names. They have no value in a text column either.
  private final List<String> declaredMissing;

  private final ColumnNumbers numbers;
  private final ColumnDates dates;
  private final Set<String> missingWords = new TreeSet<>();
  private long cells;
  private long booleans;
  private long amounts;
  private boolean unquoted;
  private boolean commas;
  private Type type = Type.TEXT;

  /// The example for [#change]. Removed spaces are one only if nothing else has changed.
  private @Nullable String example;

  private boolean converted;

  /// @param exact the columns that are text in any case
  CsvColumn(
      String name,
      RowOptions options,
      List<String> exact,
      List<String> measurements,
      char separator) {
    this.name = name;
    measurement = includes(measurements, name);
    declaredNumber = includes(options.numbers, name);
    this.exact = includes(exact, name) || (includes(options.text, name) && !declaredNumber);
    declaredMissing = this.exact ? List.of() : options.missing;
    numbers = new ColumnNumbers(options, separator);
    dates = new ColumnDates(options);
  }

  private static boolean includes(List<String> names, String name) {
    return names.stream().anyMatch(each -> each.equals("*") || RowFields.same(each, name));
  }

  String name() {
    return name;
  }

  void observe(long line, String raw, boolean quoted) {
    var cell = RowFields.trimmed(raw);
    var lower = cell.toLowerCase(Locale.ROOT);
    if (MISSING.contains(lower) || declaredMissing.contains(cell)) {
      missingWords.add(cell);
    } else if (!cell.isEmpty()) {
      cells++;
      unquoted |= !quoted;
      commas |= cell.contains(",");
      if (!exact && !numbers.observe(line, cell) && !dates.observe(line, cell)) {
        booleans += BOOLEANS.containsKey(lower) ? 1 : 0;
        amounts += NumberCells.hasUnit(cell) ? 1 : 0;
      }
    }
  }

  /// Whether most cells are numbers, whatever type the column gets.
  boolean hasNumbers() {
    return isMost(numbers.cells());
  }

  /// Chooses the types and readings of all columns, or stops the import.
  static void decide(List<CsvColumn> all) {
    boolean quotesMarkText = all.stream().anyMatch(each -> each.unquoted);
    all.forEach(each -> each.decideAs(each.chooseType(quotesMarkText)));
    var numeric = all.stream().filter(each -> each.type == Type.NUMBER).toList();
    if (numeric.stream().noneMatch(each -> each.numbers.showsDecimalComma())) {
      numeric.forEach(each -> each.stopAt(each.numbers.presumption()));
    }
  }

  private void decideAs(Type likely) {
    stopAt(
        switch (likely) {
          case NUMBER -> numbers.decide(declaredNumber || measurement, declaredNumber);
          case DATE, TIME -> dates.decide();
          case TEXT, BOOLEAN -> null;
        });
    type = likely;
  }

  private void stopAt(CellReadings.@Nullable Doubt doubt) {
    if (doubt != null) {
      throw doubt.failure(name, !declaredNumber && !measurement);
    }
  }

  /// @param quotesMarkText false if the file has all cells in quotes
  private Type chooseType(boolean quotesMarkText) {
    if (declaredNumber && !exact) {
      return Type.NUMBER;
    } else if (isMost(numbers.cells())) {
      boolean markedAsText = quotesMarkText && !unquoted && !commas;
      return measurement || (numbers.areQuantities() && !markedAsText) ? Type.NUMBER : Type.TEXT;
    } else if (isMost(dates.cells()) && dates.areDates()) {
      return dates.haveTimes() ? Type.TIME : Type.DATE;
    }
    return isMost(booleans) ? Type.BOOLEAN : Type.TEXT;
  }

  private boolean isMost(long count) {
    return 2 * count > cells;
  }

  /// Returns a cell without its padding. Spaces inside quotes belong to a text.
  String text(String raw, boolean quoted) {
    return exact || (quoted && type == Type.TEXT) ? raw : RowFields.trimmed(raw);
  }

  /// Whether a trimmed cell is a word for a missing value, such as `-` among numbers.
  boolean isMissingWord(String cell) {
    return declaredMissing.contains(cell) || (type != Type.TEXT && missingWords.contains(cell));
  }

  /// Converts a result of [#text]. Returns null for a missing value.
  ///
  /// @throws RefusedRow if the cell lacks the type of the column
  @Nullable JsonNode value(String cell) {
    if ((cell.isEmpty() && !exact) || isMissingWord(cell)) {
      return null;
    } else if (measurement && cell.endsWith("Infinity")) {
      return StringNode.valueOf(cell);
    }
    return switch (type) {
      case TEXT -> StringNode.valueOf(cell);
      case NUMBER -> require(numbers.value(cell), cell);
      case BOOLEAN -> require(BOOLEANS.get(cell.toLowerCase(Locale.ROOT)), cell);
      case DATE, TIME -> StringNode.valueOf(require(dates.value(cell), cell));
    };
  }

  /// Remembers whether the text of an accepted cell has changed.
  ///
  /// @param stored the stored field, or null if the row has no such field
  void noteStored(String raw, @Nullable JsonNode stored) {
    if (converted) {
      return;
    }
    var text = stored == null ? "" : RowFields.text(stored);
    converted = !text.equals(raw) && !text.equals(RowFields.trimmed(raw));
    if (converted || (example == null && !text.equals(raw))) {
      example = "\"%.60s\" became %.60s".formatted(raw, stored == null ? "no field" : stored);
    }
  }

  /// Describes how the stored cells differ from their text, or returns null if all have kept it.
  @Nullable String change() {
    return example == null ? null : "Changed in the column " + name + ": " + example;
  }

  /// Whether the column has numbers only because most of its cells are.
  boolean isPresumedNumeric() {
    return type == Type.NUMBER && !declaredNumber && !measurement;
  }

  private <T> T require(@Nullable T value, String cell) {
    if (value == null) {
      throw new RefusedRow(
          "\"%.60s\" does not fit the column %s (%s); --missing='%1$.60s' reads it as a missing value, and --text=%2$s keeps all cells as text"
              .formatted(cell, name, typeName()));
    }
    return value;
  }

  private String typeName() {
    return type.name().toLowerCase(Locale.ROOT);
  }

  /// The name and the type, with the options that change it.
  String describe() {
    return name + " (" + typeName() + remark() + ")";
  }

  private String remark() {
    if (type != Type.TEXT) {
      return (type == Type.NUMBER ? numbers.remark() : "")
          + (missingWords.isEmpty() ? "" : "; no field for " + String.join(" and ", missingWords));
    } else if (isMost(numbers.cells())) {
      return "; --number=" + name + " gives numbers";
    } else if (isMost(dates.cells())) {
      return dates.remark();
    }
    return isMost(amounts) ? "; remove its units to get numbers" : "";
  }
}
