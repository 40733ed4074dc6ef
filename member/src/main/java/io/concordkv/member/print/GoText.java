package io.concordkv.member.print;

import com.google.protobuf.ByteString;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/// Formats values like the tools of etcd, which are written in Go.
public final class GoText {
  private GoText() {}

  /// Formats the id of a member or cluster as hex digits without leading zeros.
  public static String hexId(long id) {
    return Long.toHexString(id);
  }

  /// Formats the id of a lease as 16 hex digits.
  public static String leaseId(long id) {
    return "%016x".formatted(id);
  }

  /// Formats bytes for `--hex`, such as `\x61\x62`.
  public static String hexBytes(ByteString bytes) {
    var text = new StringBuilder(bytes.size() * 4);
    for (var i = 0; i < bytes.size(); i++) {
      text.append("\\x%02x".formatted(bytes.byteAt(i) & 0xff));
    }
    return text.toString();
  }

  /// Formats bytes as a Go string literal, like `%q`.
  public static String quoted(ByteString bytes) {
    var text = new StringBuilder(bytes.size() + 2).append('"');
    for (var at = 0; at < bytes.size(); ) {
      var length = runeLength(bytes, at);
      if (length == 0) {
        text.append("\\x%02x".formatted(bytes.byteAt(at) & 0xff));
        at++;
        continue;
      }
      rune(bytes.substring(at, at + length).toStringUtf8().codePointAt(0), text);
      at += length;
    }
    return text.append('"').toString();
  }

  public static String quoted(String text) {
    return quoted(ByteString.copyFromUtf8(text));
  }

  private static void rune(int rune, StringBuilder text) {
    switch (rune) {
      case '"' -> text.append("\\\"");
      case '\\' -> text.append("\\\\");
      case 7 -> text.append("\\a");
      case '\b' -> text.append("\\b");
      case '\f' -> text.append("\\f");
      case '\n' -> text.append("\\n");
      case '\r' -> text.append("\\r");
      case '\t' -> text.append("\\t");
      case 11 -> text.append("\\v");
      default -> {
        if (printable(rune)) {
          text.appendCodePoint(rune);
        } else if (rune < ' ' || rune == 0x7f) {
          text.append("\\x%02x".formatted(rune));
        } else {
          text.append((rune < 0x10000 ? "\\u%04x" : "\\U%08x").formatted(rune));
        }
      }
    }
  }

  private static boolean printable(int rune) {
    return rune == ' '
        || switch (Character.getType(rune)) {
          case Character.CONTROL,
              Character.FORMAT,
              Character.SURROGATE,
              Character.PRIVATE_USE,
              Character.UNASSIGNED,
              Character.SPACE_SEPARATOR,
              Character.LINE_SEPARATOR,
              Character.PARAGRAPH_SEPARATOR ->
              false;
          default -> true;
        };
  }

  /// Returns the length of the valid UTF-8 character at `at`, or 0 if there is none.
  private static int runeLength(ByteString bytes, int at) {
    var first = bytes.byteAt(at) & 0xff;
    var length = first < 0x80 ? 1 : first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    if (length == 0 || first > 0xf4 || at + length > bytes.size()) {
      return 0;
    }
    try {
      StandardCharsets.UTF_8
          .newDecoder()
          .decode(ByteBuffer.wrap(bytes.substring(at, at + length).toByteArray()));
      return length;
    } catch (CharacterCodingException e) {
      return 0;
    }
  }

  /// Formats a duration such as `1m2.5s`, `13.5ms` or `800ns`.
  public static String duration(long nanos) {
    if (nanos < 1_000) {
      return nanos == 0 ? "0s" : nanos + "ns";
    }
    if (nanos < 1_000_000) {
      return decimal(nanos, 3) + "µs";
    }
    if (nanos < 1_000_000_000) {
      return decimal(nanos, 6) + "ms";
    }
    long minutes = nanos / 60_000_000_000L;
    var seconds = decimal(nanos % 60_000_000_000L, 9) + "s";
    if (minutes == 0) {
      return seconds;
    }
    return (minutes < 60 ? "" : minutes / 60 + "h") + minutes % 60 + "m" + seconds;
  }

  private static String decimal(long value, int places) {
    return BigDecimal.valueOf(value, places).stripTrailingZeros().toPlainString();
  }

  /// Formats a size with decimal units, such as `20 kB`, with one decimal place below ten.
  public static String humanBytes(long bytes) {
    if (bytes < 10) {
      return bytes + " B";
    }
    var units = new String[] {"B", "kB", "MB", "GB", "TB", "PB", "EB"};
    var exponent = (int) Math.floor(Math.log((double) bytes) / Math.log(1000));
    var value = Math.floor(bytes / Math.pow(1000, exponent) * 10 + 0.5) / 10;
    var digits =
        value < 10
            ? String.format(Locale.ROOT, "%.1f", value)
            : Long.toString((long) Math.rint(value));
    return digits + " " + units[exponent];
  }
}
