package io.concordkv.cli.rows;

import java.math.BigDecimal;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The spellings of numbers: with either decimal mark, groups of digits and exponents.
final class NumberCells {
  private static final Pattern WITH_POINT = form("\\.", ",");
  private static final Pattern WITH_COMMA = form(",", ".");
  private static final Pattern CODE = Pattern.compile("0\\d+|\\d{16,}|\\+\\d{8,}");
  private static final Pattern WITH_UNIT =
      Pattern.compile("-?\\p{Sc}\\h?-?[\\d.,]+|-?[\\d.,]+(\\h?[\\p{Sc}%]|\\h[\\p{L}°]{1,3})");
  private static final int MAX_CHARACTERS = 64;

  private NumberCells() {}

  private static Pattern form(String mark, String group) {
    var between = "[" + group + " '’\\u00a0\\u202f]";
    return Pattern.compile(
        "[-+−]?(?:(?:\\d+|[1-9]\\d{0,2}(?:"
            + between
            + "\\d{3})+)(?:"
            + mark
            + "\\d*)?|"
            + mark
            + "\\d+)(?:[eE][-+]?\\d{1,3})?");
  }

  /// Whether digits would lose their meaning as a number, as postal codes and long ids do.
  static boolean isCode(String cell) {
    return CODE.matcher(cell).matches();
  }

  /// Returns null if the cell is no number with this decimal mark.
  static @Nullable BigDecimal parse(String cell, boolean point) {
    if (cell.length() > MAX_CHARACTERS
        || !(point ? WITH_POINT : WITH_COMMA).matcher(cell).matches()) {
      return null;
    }
    var plain = new StringBuilder();
    for (int i = 0; i < cell.length(); i++) {
      char next = cell.charAt(i);
      if (next == (point ? '.' : ',')) {
        plain.append('.');
      } else if (next == '−' || next == '-') {
        plain.append('-');
      } else if (Character.isLetterOrDigit(next)) {
        plain.append(next);
      }
    }
    var number = new BigDecimal(plain.toString()).stripTrailingZeros();
    return number.scale() < 0 && number.scale() > -20 ? number.setScale(0) : number;
  }

  static boolean hasUnit(String cell) {
    return WITH_UNIT.matcher(cell).matches();
  }
}
