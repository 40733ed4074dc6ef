package io.concordkv.cli.rows;

import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The spellings of numbers: with either decimal mark, groups of digits and exponents.
final class NumberCells {
  private static final Pattern WITH_POINT = form("\\.", ",");
  private static final Pattern WITH_COMMA = form(",", ".");
  private static final Pattern WITH_UNIT =
      Pattern.compile("-?\\p{Sc}\\h?-?[\\d.,]+|-?[\\d.,]+(\\h?[\\p{Sc}%]|\\h[\\p{L}°]{1,3})");
  private static final int MAX_CHARACTERS = 400;

  private NumberCells() {}

  private static Pattern form(String mark, String group) {
    return Pattern.compile(
        "(?:\\+|(?<minus>[-−]))?(?="
            + mark
            + "?\\d)"
            + "(?:0*+(?<plain>\\d*+)|(?<grouped>[1-9]\\d{0,2}(?<sign>["
            + group
            + " '’\\u00a0\\u202f])\\d{3}(?:\\k<sign>\\d{3})*))"
            + "(?:"
            + mark
            + "(?<fraction>\\d+)?)?(?<exponent>[eE][-+]?\\d{1,3})?");
  }

  static boolean isNumber(String cell) {
    return literal(cell, true) != null || literal(cell, false) != null;
  }

  /// Returns the number in the syntax of JSON, with its digits but without leading zeros. Returns
  /// null if the cell is no number with this decimal mark.
  static @Nullable String literal(String cell, boolean point) {
    // Most cells are plain integers or have no digit, and the pattern is slow.
    int digits = digits(cell);
    if (digits == 0 || cell.length() > MAX_CHARACTERS) {
      return null;
    } else if (digits == cell.length() && cell.charAt(0) != '0') {
      return cell;
    }
    var parts = (point ? WITH_POINT : WITH_COMMA).matcher(cell);
    if (!parts.matches()) {
      return null;
    }
    var grouped = parts.group("grouped");
    var whole = grouped == null ? parts.group("plain") : grouped.replace(parts.group("sign"), "");
    var fraction = parts.group("fraction");
    return (parts.group("minus") == null ? "" : "-")
        + (whole.isEmpty() ? "0" : whole)
        + (fraction == null ? "" : "." + fraction)
        + Objects.requireNonNullElse(parts.group("exponent"), "");
  }

  static int digits(String cell) {
    int count = 0;
    for (int i = 0; i < cell.length(); i++) {
      count += cell.charAt(i) >= '0' && cell.charAt(i) <= '9' ? 1 : 0;
    }
    return count;
  }

  static boolean hasUnit(String cell) {
    return WITH_UNIT.matcher(cell).matches();
  }
}
