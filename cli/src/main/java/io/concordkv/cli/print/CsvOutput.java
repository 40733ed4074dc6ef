package io.concordkv.cli.print;

import io.concordkv.member.text.ByteText;
import java.math.BigDecimal;
import java.util.List;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Writes rows of CSV. A text that a spreadsheet would run as a formula gets an apostrophe in
/// front.
public record CsvOutput(ResultOutput out) {
  /// It includes texts with apostrophes in front, so that [#original] is unambiguous.
  private static final Pattern FORMULA =
      Pattern.compile("'*+([\\t\\r\\n]|[\\p{Z}\\p{C}]*+[-=+@＝＋－＠])");

  /// Spreadsheets of some countries divide a line at semicolons.
  private static final Pattern NEEDS_QUOTES = Pattern.compile("[\",;\\t\\r\\n]|^ | $");

  /// @param cells a [Number] is a number, null an empty cell, and all others are text
  public void row(List<? extends @Nullable Object> cells) {
    var line = new StringJoiner(",", "", "\n");
    for (var cell : cells) {
      line.add(
          switch (cell) {
            case null -> "";
            case Double fraction -> number(fraction);
            case Number number -> number.toString();
            default -> text(cell.toString());
          });
    }
    out.foreign(ByteText.encode(line.toString()));
  }

  /// The shortest text of a number. Only very large and very small ones have an exponent.
  public static String number(double value) {
    double size = Math.abs(value);
    return size == 0 || (size >= 1e-6 && size < 1e21)
        ? BigDecimal.valueOf(value).stripTrailingZeros().toPlainString()
        : Double.toString(value);
  }

  private static String text(String text) {
    var safe = FORMULA.matcher(text).lookingAt() ? "'" + text : text;
    return NEEDS_QUOTES.matcher(safe).find() ? '"' + safe.replace("\"", "\"\"") + '"' : safe;
  }

  /// Returns the text of a cell without the apostrophe that [#row] has added.
  public static String original(String cell) {
    return cell.startsWith("'") && FORMULA.matcher(cell).lookingAt() ? cell.substring(1) : cell;
  }
}
