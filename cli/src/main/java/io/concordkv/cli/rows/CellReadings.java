package io.concordkv.cli.rows;

import io.concordkv.cli.outcome.CommandFailure;
import org.jspecify.annotations.Nullable;

/// Counts the cells of a type that has two readings: two decimal marks, or two orders of a date.
final class CellReadings {
  /// A cell for an error message.
  record Example(long line, String cell) {}

  /// A cell with several readings, and the options that choose one.
  record Doubt(Example example, String options) {
    /// @param mayBeText whether the import can keep the column as text
    CommandFailure failure(String column, boolean mayBeText) {
      return RowFile.doubt(
          example.line,
          "%s in the column %s is ambiguous. Add %s%s"
              .formatted(
                  example.cell,
                  column,
                  options,
                  mayBeText ? ". To keep the cells as they are, add --text=" + column : ""));
    }
  }

  long cells;
  long onlyFirst;
  long onlySecond;

  /// The first cell whose readings differ.
  @Nullable Example ambiguous;

  /// Returns false if the cell has neither reading.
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
      ambiguous = new Example(line, cell);
    }
    return true;
  }

  /// 1 if cells prove only the first reading, -1 for the second, and otherwise 0.
  int proof() {
    return Long.signum(onlyFirst) - Long.signum(onlySecond);
  }
}
