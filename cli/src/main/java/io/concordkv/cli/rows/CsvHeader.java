package io.concordkv.cli.rows;

import de.siegmar.fastcsv.reader.CsvParseException;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.CsvOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The header of a CSV file, and its separator.
///
/// Each separator gives at most one reading: its header is the first row that has the needed
/// columns and is no title. The reading that fits the most rows wins. A single column fits every
/// file, so it comes last.
///
/// @param line the line of the header, or 0 if the names come from an option
/// @param names an empty one stands for a column without a name
record CsvHeader(char separator, long line, List<String> names) {
  private static final int SAMPLE_ROWS = 100;

  /// Rather a title than the name of a column: three words, or a word and a year.
  private static final Pattern TITLE = Pattern.compile("\\S +\\S+ +\\S| (19|20)\\d\\d\\b");

  /// Words that are frequent in headers, and rare as data.
  static final Pattern USUAL_NAME =
      Pattern.compile(
          "(?i)(\\w+[ _])?(id|name)|title|date|e-?mail|city|country|region|product|category|description|status");

  /// @param score the rows that fit, minus the others
  /// @param certain is false if the header may be data, and a row above it the header
  private record Reading(CsvHeader header, int score, boolean certain) {}

  private static final Comparator<Reading> QUALITY =
      Comparator.comparing((Reading each) -> each.header.names.size() > 1)
          .thenComparingInt(Reading::score)
          .thenComparing(each -> each.header.names.size() == 1 && each.header.separator == ',');

  static CsvHeader find(RowFile file, RowOptions options, List<String> needed) throws IOException {
    if (options.headerLine != null && options.headerLine < 1) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "--header-line counts from 1; for a file without a header, use --columns");
    }
    var found = best(file, options, needed);
    if (found == null) {
      var seen = best(file, options, List.of());
      throw RowFile.invalid(
          "the file has no header with the columns %s; its first row is %.300s. Check the names and the flags that select columns (see --help), or add --separator, --header-line, or --columns for a file without a header"
              .formatted(needed, seen == null ? List.of() : seen.header.names));
    } else if (!found.certain) {
      throw RowFile.invalid(
          "line %d: %.300s may be data, or the header below a title. Name the line of the header, as in --header-line=1 or --header-line=%d"
              .formatted(found.header.line, found.header.names, found.header.line));
    }
    return found.header;
  }

  private static @Nullable Reading best(RowFile file, RowOptions options, List<String> needed)
      throws IOException {
    Reading best = null;
    var separators = separators(options);
    for (int i = 0; i < separators.length(); i++) {
      char separator = separators.charAt(i);
      var rows = sample(file, separator, Objects.requireNonNullElse(options.headerLine, 0L));
      var reading =
          options.headerLine == null && options.columns.isEmpty()
              ? search(rows, separator, needed)
              : given(rows, separator, options);
      if (reading != null
          && reading.header.has(needed)
          && (best == null || QUALITY.compare(reading, best) > 0)) {
        best = reading;
      }
    }
    return best;
  }

  private static @Nullable Reading given(List<CsvLine> rows, char separator, RowOptions options) {
    long line = Objects.requireNonNullElse(options.headerLine, 0L);
    if (line > 0 && (rows.isEmpty() || rows.getFirst().number() != line)) {
      return null;
    }
    var names = new ArrayList<>(options.columns);
    if (names.isEmpty()) {
      int width = rows.stream().mapToInt(CsvLine::width).max().orElse(0);
      rows.getFirst().cells().stream().limit(width).map(RowFields::trimmed).forEach(names::add);
    }
    var header = new CsvHeader(separator, line, names);
    return new Reading(header, header.score(rows), true);
  }

  private static @Nullable Reading search(List<CsvLine> rows, char separator, List<String> needed) {
    int width = tableWidth(rows);
    for (int i = 0; i < rows.size(); i++) {
      var row = rows.get(i);
      var below = rows.subList(i + 1, rows.size());
      var header = new CsvHeader(separator, row.number(), row.names());
      if (isTitle(row, below, width) || !header.has(needed)) {
        continue;
      }
      if (needed.isEmpty()
          && below.size() > 1
          && hasGap(row, below.getFirst())
          && !hasGap(below.getFirst(), below.get(1))
          && !below.getFirst().hasValues()) {
        // A title as wide as its table, or a header above an empty row.
        return new Reading(
            new CsvHeader(separator, below.getFirst().number(), below.getFirst().names()),
            header.score(below),
            false);
      } else if (i == 0 || !needed.isEmpty()) {
        return new Reading(header, header.score(below), true);
      }
      // A single column may have the separator in a few of its cells.
      boolean table =
          2 * below.stream().filter(each -> each.cells().size() > 1).count()
              >= Math.max(1, below.size());
      return table
          ? new Reading(
              header, header.score(below), beginsTable(rows.get(i - 1), row, below, separator))
          : null;
    }
    return null;
  }

  /// The length of the rows that together have the most cells, without empty columns.
  private static int tableWidth(List<CsvLine> rows) {
    var cells = new TreeMap<Integer, Integer>();
    rows.forEach(row ->
        cells.merge(
            row.cells().size(), row.cells().size() > 1 ? row.cells().size() : 0, Integer::sum));
    return Math.min(
        cells.entrySet().stream()
            .max(Map.Entry.comparingByValue())
            .map(Map.Entry::getKey)
            .orElse(0),
        rows.stream().mapToInt(CsvLine::filled).max().orElse(0));
  }

  private static boolean isTitle(CsvLine row, List<CsvLine> below, int width) {
    // pandas and R give the first column no name.
    int unnamed = row.width() == width && row.names().getFirst().isEmpty() ? 1 : 0;
    return 2 * (row.filled() + unnamed) <= width
        || (row.width() < width && !below.isEmpty() && hasGap(row, below.getFirst()));
  }

  /// Whether the file shows that `row` is a header, although `above` comes first.
  private static boolean beginsTable(
      CsvLine above, CsvLine row, List<CsvLine> below, char separator) {
    var title = above.cells().getFirst();
    boolean worded =
        TITLE.matcher(title).find() || row.names().stream().anyMatch(USUAL_NAME.asMatchPredicate());
    // In a single column, a cell with a comma has quotes, or a space as in `Smith, John`.
    boolean wider =
        separator == ','
            && above.cells().size() == 1
            && !USUAL_NAME.matcher(title).matches()
            && !title.equals(title.toLowerCase(Locale.ROOT))
            && row.cells().equals(row.names())
            && below.stream().allMatch(each -> each.fits(row.width()));
    boolean namesYears = row.hasOnlyYears() && below.stream().noneMatch(CsvLine::hasOnlyYears);
    boolean valuesBelow = 2 * below.stream().filter(CsvLine::hasValues).count() > below.size();
    boolean marked =
        hasGap(above, row)
            || title.startsWith("#")
            || (above.filled() == 1 && (worded || wider || valuesBelow));
    return title.startsWith("sep=") || (marked && (!row.hasValues() || (worded && namesYears)));
  }

  private static boolean hasGap(CsvLine upper, CsvLine lower) {
    return lower.number() > upper.number() + String.join(" ", upper.cells()).lines().count();
  }

  private int score(List<CsvLine> rows) {
    return rows.stream().mapToInt(row -> row.fits(names.size()) ? 1 : -1).sum();
  }

  /// Among equal readings, the earlier separator wins.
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

  private static List<CsvLine> sample(RowFile file, char separator, long firstLine)
      throws IOException {
    var rows = new ArrayList<CsvLine>();
    try (var lines = CsvLine.read(file, separator)) {
      lines
          .filter(each -> each.number() >= firstLine && each.width() > 0)
          .limit(SAMPLE_ROWS)
          .forEach(rows::add);
    } catch (CsvParseException _) {
      // The separator is wrong, or the complete reading reports the line.
    }
    return rows;
  }

  private boolean has(List<String> needed) {
    return needed.stream()
        .allMatch(name ->
            names.stream().anyMatch(each -> RowFields.same(CsvOutput.original(each), name)));
  }
}
