package io.concordkv.cli.text;

import io.concordkv.member.text.ByteText;
import java.io.ByteArrayOutputStream;

/// Quoted text in the syntax of Go: `"..."` with escapes, `` `...` `` and `'...'` without.
public final class QuotedText {
  private static final String SIMPLE_ESCAPES = "abfnrtv\\\"";
  private static final String THEIR_BYTES = "\007\b\f\n\r\t\013\\\"";

  private QuotedText() {}

  /// Returns the position after the closing quote of the text that begins at `start`.
  ///
  /// @throws IllegalArgumentException if there is no closing quote
  public static int end(String line, int start) {
    var quote = line.charAt(start);
    for (var i = start + 1; i < line.length(); i++) {
      var c = line.charAt(i);
      if (c == quote) {
        return i + 1;
      }
      if (c == '\\' && quote == '"') {
        i++;
      }
    }
    throw new IllegalArgumentException("the quote " + quote + " is not closed");
  }

  /// Returns the unquoted text.
  ///
  /// @param quoted the text with its quotes
  /// @throws IllegalArgumentException if an escape is unknown
  public static String content(String quoted) {
    var text = quoted.substring(1, quoted.length() - 1);
    if (quoted.charAt(0) != '"' || text.indexOf('\\') < 0) {
      return text;
    }
    var bytes = new ByteArrayOutputStream();
    var at = 0;
    while (at < text.length()) {
      var backslash = text.indexOf('\\', at);
      if (backslash < 0) {
        backslash = text.length();
      }
      bytes.writeBytes(ByteText.encode(text.substring(at, backslash)).toByteArray());
      at = backslash < text.length() ? escape(text, backslash + 1, bytes) : backslash;
    }
    return ByteText.decode(bytes.toByteArray());
  }

  /// Writes the character of the escape at `at`. Returns the position after it.
  private static int escape(String text, int at, ByteArrayOutputStream bytes) {
    var letter = text.charAt(at);
    var simple = SIMPLE_ESCAPES.indexOf(letter);
    if (simple >= 0) {
      bytes.write(THEIR_BYTES.charAt(simple));
      return at + 1;
    }
    return switch (letter) {
      case 'x' -> {
        bytes.write(number(text, at, at + 1, 2, 16));
        yield at + 3;
      }
      case 'u', 'U' -> {
        var digits = letter == 'u' ? 4 : 8;
        var point = number(text, at, at + 1, digits, 16);
        if (!Character.isValidCodePoint(point) || (point >= 0xd800 && point < 0xe000)) {
          throw unknown(text, at, digits + 1);
        }
        bytes.writeBytes(ByteText.encode(Character.toString(point)).toByteArray());
        yield at + 1 + digits;
      }
      default -> {
        var value = number(text, at, at, 3, 8);
        if (value > 0xff) {
          throw unknown(text, at, 3);
        }
        bytes.write(value);
        yield at + 3;
      }
    };
  }

  private static int number(String text, int letter, int from, int digits, int radix) {
    var value = 0;
    for (var i = from; i < from + digits; i++) {
      var digit =
          i < text.length() && text.charAt(i) < 0x80 ? Character.digit(text.charAt(i), radix) : -1;
      if (digit < 0) {
        throw unknown(text, letter, 1);
      }
      value = value * radix + digit;
    }
    return value;
  }

  private static IllegalArgumentException unknown(String text, int letter, int length) {
    return new IllegalArgumentException(
        "unknown escape \\"
            + text.substring(letter, letter + length)
            + "; write \\\\ for a backslash, or use single quotes");
  }
}
