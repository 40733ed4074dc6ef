package io.concordkv.cli.rows;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.CsvOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The header of a CSV file, and its separator.
///
/// The header is the first row that has the needed columns, and more than half as many cells as the
/// widest row. Titles above it are shorter. The separator that gives the most columns wins.
///
/// @param line 0: the names come from an option
/// @param names an empty one stands for a column without a name
record CsvHeader(char separator, long line, List<String> names) {
  private static final int SAMPLE_ROWS = 100;

  static CsvHeader find(RowFile file, RowOptions options, List<String> needed) throws IOException {
    var found = find(file, options, needed, separators(options));
    if (found == null) {
      var seen = find(file, options, List.of(), separators(options));
      throw RowFile.invalid(
          "the file has no header with the columns %s; its first row is %.300s. Check the names, or add --separator, or --columns for a file without a header"
              .formatted(needed, seen == null ? List.of() : seen.names));
    }
    return found;
  }

  private static @Nullable CsvHeader find(
      RowFile file, RowOptions options, List<String> needed, String separators) throws IOException {
    CsvHeader best = null;
    long most = 0;
    for (int i = 0; i < separators.length(); i++) {
      char separator = separators.charAt(i);
      var sample = sample(file, separator);
      // A single row may have too many cells.
      long widest =
          sample.stream()
              .map(CsvHeader::filled)
              .sorted(Comparator.reverseOrder())
              .skip(sample.size() > 1 ? 1 : 0)
              .findFirst()
              .orElse(0L);
      for (var row : sample) {
        var header =
            options.columns.isEmpty()
                ? new CsvHeader(separator, row.getStartingLineNumber(), names(row))
                : new CsvHeader(separator, 0, options.columns);
        if (2 * filled(row) > widest && needed.stream().allMatch(header::has)) {
          if (filled(row) > most) {
            best = header;
            most = filled(row);
          }
          break;
        }
      }
    }
    return best;
  }

  private static String separators(RowOptions options) {
    var given = options.separator;
    if (given == null) {
      return "\t;,|";
    } else if (given.equalsIgnoreCase("tab") || given.equals("\\t")) {
      return "\t";
    } else if (given.length() != 1 || "\"\r\n".contains(given)) {
      throw new CommandFailure(ExitCode.BAD_ARGUMENTS, "--separator is one character, or tab");
    }
    return given;
  }

  private static List<CsvRecord> sample(RowFile file, char separator) throws IOException {
    var rows = new ArrayList<CsvRecord>();
    try (var reader = open(file, separator)) {
      reader.stream().limit(SAMPLE_ROWS).forEach(rows::add);
    } catch (CsvParseException _) {
      // The separator is wrong, or the complete reading reports the line.
    }
    return rows;
  }

  static CsvReader<CsvRecord> open(RowFile file, char separator) throws IOException {
    return CsvReader.builder()
        .fieldSeparator(separator)
        .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
        .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
        .allowUnclosedQuote(false)
        .trimWhitespacesAroundQuotes(separator > ' ')
        .ofCsvRecord(file.open());
  }

  static long filled(CsvRecord row) {
    return row.getFields().stream().filter(each -> !RowFields.trimmed(each).isEmpty()).count();
  }

  /// The cells of a row as names, without empty ones at the end.
  static List<String> names(CsvRecord row) {
    return row.getFields().reversed().stream()
        .map(RowFields::trimmed)
        .map(CsvOutput::original)
        .dropWhile(String::isEmpty)
        .toList()
        .reversed();
  }

  boolean has(String name) {
    return names.stream().anyMatch(each -> RowFields.same(each, name));
  }
}
