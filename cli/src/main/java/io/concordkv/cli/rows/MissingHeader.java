package io.concordkv.cli.rows;

import java.util.BitSet;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Stops the import of a CSV file whose first row may be data instead of a header.
final class MissingHeader {
  private static final Pattern YEAR = Pattern.compile("(19|20)\\d\\d");
  private static final Pattern NO_NAME =
      Pattern.compile(
          "(?i)true|false|[^@\\s]+@[^@\\s]+\\.\\w+|https?://\\S+|[0-9a-f]{8}-[-0-9a-f]{27}");
  private static final Pattern DIGITS = Pattern.compile("\\d+");
  private static final Pattern LETTERS = Pattern.compile("\\p{L}+");

  /// A code with digits and punctuation, such as `ab-12` or `10.0.0.1`, or an absolute path.
  private static final Pattern CODE = Pattern.compile("(?=.*\\d)[^ ]*[-.:/][^ ]*|/[^ ]+");

  private final CsvHeader header;

  /// Whether a row has a cell of the header in the same column.
  private boolean repeatsName;

  private long rows;

  /// The number of rows in which each year of the header stands above a year.
  private long rowsWithYears;

  /// The columns in which a cell has the letter case of the header's cell.
  private final BitSet similar = new BitSet();

  /// For each column, the [#shape] of the header's cell while all rows have it, and otherwise null.
  private final @Nullable String[] shapes;

  MissingHeader(CsvHeader header) {
    this.header = header;
    shapes = new String[header.names().size()];
    for (int i = 0; i < shapes.length; i++) {
      var name = header.names().get(i);
      boolean telling = CODE.matcher(name).matches() || DIGITS.matcher(name).find();
      shapes[i] = telling && !CsvLine.isValue(name) ? shape(name) : null;
    }
  }

  /// @param row a row with a cell for each column
  void observe(CsvLine row) {
    var names = header.names();
    boolean years = true;
    for (int i = 0; i < names.size(); i++) {
      var name = names.get(i);
      var cell = RowFields.trimmed(row.cells().get(i));
      repeatsName |= names.size() > 1 && cell.equals(name) && isPlainWord(name);
      if (letterCase(cell) == letterCase(name) && !CsvLine.isValue(cell)) {
        similar.set(i);
      }
      if (shapes[i] != null && !shapes[i].equals(shape(cell))) {
        shapes[i] = null;
      }
      years &= !isYear(name) || isYear(cell);
    }
    rows++;
    rowsWithYears += years ? 1 : 0;
  }

  /// The part that the cells of a series have in common: `user#` for `user1`, `a-#` for `ab-12`.
  private static String shape(String cell) {
    if (!CODE.matcher(cell).matches()) {
      return DIGITS.matcher(cell).replaceAll("#");
    }
    return cell.startsWith("/")
        ? "/"
        : DIGITS.matcher(LETTERS.matcher(cell).replaceAll("a")).replaceAll("#");
  }

  private static boolean isPlainWord(String name) {
    return !name.isEmpty()
        && !CsvLine.isValue(name)
        && !CsvHeader.USUAL_NAME.matcher(name).matches();
  }

  /// The Unicode category of the first character, or -1 without one.
  private static int letterCase(String cell) {
    return cell.isEmpty() ? -1 : Character.getType(cell.codePointAt(0));
  }

  private static boolean isYear(String cell) {
    return cell.length() == 4 && YEAR.matcher(cell).matches();
  }

  /// @param columns the columns, after they have observed all rows
  void check(List<CsvColumn> columns) {
    var names = header.names();
    boolean namesYears =
        2 * rowsWithYears < rows
            && (names.stream().filter(MissingHeader::isYear).count() > 1
                || names.stream().anyMatch(CsvHeader.USUAL_NAME.asMatchPredicate()));
    boolean likeRows =
        names.size() > 1
            && !names.stream().allMatch(name -> letterCase(name) == Character.LOWERCASE_LETTER)
            && similar.cardinality() == names.size()
            && names.stream().allMatch(MissingHeader::isPlainWord);
    boolean data = repeatsName || likeRows;
    for (int i = 0; i < names.size(); i++) {
      var name = names.get(i);
      // Tables often have a column of numbers for each year or day.
      boolean period =
          isYear(name) ? namesYears : !NumberCells.isNumber(name) && columns.get(i).hasNumbers();
      data |= (CsvLine.isValue(name) && !period) || NO_NAME.matcher(name).matches();
      data |= rows > 0 && shapes[i] != null;
    }
    if (data) {
      throw RowFile.doubt(
          header.line(),
          "%.300s may be data. If it is, name the columns with --columns. If it is the header, add --header-line=%d"
              .formatted(names, header.line()));
    }
  }
}
