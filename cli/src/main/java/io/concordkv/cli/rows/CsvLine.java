package io.concordkv.cli.rows;

import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecordHandler;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import de.siegmar.fastcsv.reader.FieldModifier;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// One record of a CSV file.
///
/// @param number of its first line
/// @param quoted the positions of the cells in quotes
/// @param names the trimmed cells, without empty ones at the end
record CsvLine(long number, List<String> cells, BitSet quoted, List<String> names) {
  /// A low surrogate, with which no cell begins.
  private static final char NO_QUOTE = 0xdfff;

  private CsvLine(long number, List<String> cells, BitSet quoted) {
    this(number, cells, quoted, trimmed(cells));
  }

  private static List<String> trimmed(List<String> cells) {
    var names = new ArrayList<>(cells);
    names.replaceAll(RowFields::trimmed);
    while (!names.isEmpty() && names.getLast().isEmpty()) {
      names.removeLast();
    }
    return names;
  }

  /// Returns all records, also empty ones. The caller closes the stream.
  static Stream<CsvLine> read(RowFile file, char separator) throws IOException {
    var quoted = new BitSet();
    var noteQuotes =
        new FieldModifier() {
          @Override
          public String modify(long line, int position, boolean inQuotes, String cell) {
            quoted.set(position, inQuotes);
            return cell;
          }
        };
    return CsvReader.builder()
        .fieldSeparator(separator)
        .quoteCharacter(file.hasQuotes() ? '"' : NO_QUOTE)
        .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
        .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
        .skipEmptyLines(false)
        .allowUnclosedQuote(false)
        .trimWhitespacesAroundQuotes(separator > ' ')
        .build(CsvRecordHandler.of(handler -> handler.fieldModifier(noteQuotes)), file.open())
        .stream()
        .map(row ->
            new CsvLine(
                row.getStartingLineNumber(), row.getFields(), quoted.get(0, row.getFieldCount())));
  }

  /// The number of cells, without empty ones at the end.
  int width() {
    return names.size();
  }

  /// The number of cells with content.
  int filled() {
    return (int) names().stream().filter(each -> !each.isEmpty()).count();
  }

  boolean fits(int columns) {
    return cells.size() >= columns && width() <= columns;
  }

  /// Adds empty cells up to this number.
  CsvLine padded(int columns) {
    var empty = Stream.generate(() -> "").limit(Math.max(0, columns - cells.size()));
    return new CsvLine(number, Stream.concat(cells.stream(), empty).toList(), quoted);
  }

  /// Whether the quotes around a cell with several lines may be text of different rows, as inch
  /// marks are.
  boolean mayContainRows(char separator, int columns) {
    return columns > 1
        && IntStream.range(0, cells.size()).anyMatch(i -> mayContainRows(i, separator, columns));
  }

  private boolean mayContainRows(int position, char separator, int columns) {
    if (cells.get(position).indexOf('\n') < 0 && cells.get(position).indexOf('\r') < 0) {
      return false;
    } else if (separator == '\t' || separator == '|' || !fits(columns)) {
      // Programs often write no quotes with tabs or bars, and cells hardly ever contain them.
      return cells.get(position).chars().filter(sign -> sign == separator).count() >= columns - 1;
    }
    // The first line must complete this row, and the last one must start a similar row.
    var lines = cells.get(position).split("\r\n?|\n", -1);
    var splitter = Pattern.quote(String.valueOf(separator));
    var next = lines[lines.length - 1].split(splitter, -1);
    return lines[0].split(splitter, -1).length >= columns - position
        && next.length > position
        && IntStream.range(0, position)
            .allMatch(i -> !isValue(cells.get(i).strip()) || isValue(next[i].strip()));
  }

  /// Whether a trimmed cell is a number or a date.
  static boolean isValue(String cell) {
    return NumberCells.isNumber(cell) || DateCells.of(cell, null) != null;
  }

  /// Whether a cell is a number or a date, which is rare in a header.
  boolean hasValues() {
    return values().findAny().isPresent();
  }

  /// Whether the row has numbers, and all of them may be years.
  boolean hasOnlyYears() {
    return hasValues() && values().allMatch(each -> each.matches("(19|20)\\d\\d"));
  }

  private Stream<String> values() {
    return names().stream().filter(CsvLine::isValue);
  }
}
