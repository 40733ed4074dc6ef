package io.concordkv.member.text;

import java.math.BigDecimal;

/// Parses integers as etcd does, in flags, variables and files: `10_000`, `0x80000000`, `0o17` or
/// `017`, `0b11` and `1e6`.
public final class GoIntegers {
  /// Every number of this length fits into 64 bits.
  private static final int MAX_SHORT = 18;

  private GoIntegers() {}

  /// @throws NumberFormatException also for a number beyond 64 bits
  public static long parse(String text) {
    if (isShortDecimal(text)) {
      // The usual case. It loads neither regular expressions nor BigDecimal, which takes long when
      // a
      // server starts.
      return Long.parseLong(text);
    }
    var digits = text.strip().replaceAll("(?<=[0-9a-fA-FxXoObB])_(?=[0-9a-fA-F])", "");
    boolean negative = digits.startsWith("-");
    var plain = negative || digits.startsWith("+") ? digits.substring(1) : digits;
    var sign = negative ? "-" : "";
    if (plain.matches("0[xX][0-9a-fA-F]+")) {
      return Long.parseLong(sign + plain.substring(2), 16);
    } else if (plain.matches("0[bB][01]+")) {
      return Long.parseLong(sign + plain.substring(2), 2);
    } else if (plain.matches("0[oO]?[0-7]+")) {
      return Long.parseLong(sign + plain.replaceFirst("[oO]", ""), 8);
    } else if (!plain.matches("[0-9.]+([eE][+-]?[0-9]+)?")) {
      throw new NumberFormatException(text);
    }
    try {
      return new BigDecimal(sign + plain).longValueExact();
    } catch (ArithmeticException e) {
      throw new NumberFormatException(text);
    }
  }

  /// Whether `text` has only decimal digits, fits into 64 bits, and is not octal.
  private static boolean isShortDecimal(String text) {
    if (text.isEmpty()
        || text.length() > MAX_SHORT
        || (text.length() > 1 && text.charAt(0) == '0')) {
      return false;
    }
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) < '0' || text.charAt(i) > '9') {
        return false;
      }
    }
    return true;
  }
}
