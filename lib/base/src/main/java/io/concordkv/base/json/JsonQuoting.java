package io.concordkv.base.json;

import java.util.HexFormat;
import java.util.function.IntPredicate;

/// Writes JSON strings. Dialects differ only in the characters that get a hexadecimal escape.
///
/// @param hexadecimal selects these characters, by their UTF-16 code unit. Of the others, only
///   quotes, backslashes and those below U+0020 are escaped, in their shortest form
public record JsonQuoting(IntPredicate hexadecimal) {
  /// Appends `text` in quotes, and returns `out`.
  public StringBuilder append(StringBuilder out, String text) {
    out.append('"');
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      char letter = escapeLetter(next);
      if (hexadecimal.test(next) || (letter == 0 && next < ' ')) {
        out.append("\\u").append(HexFormat.of().toHexDigits(next));
      } else if (letter != 0) {
        out.append('\\').append(letter);
      } else {
        out.append(next);
      }
    }
    return out.append('"');
  }

  /// Returns 0 for a character without a short escape.
  private static char escapeLetter(char character) {
    return switch (character) {
      case '"', '\\' -> character;
      case '\n' -> 'n';
      case '\r' -> 'r';
      case '\t' -> 't';
      case '\b' -> 'b';
      case '\f' -> 'f';
      default -> 0;
    };
  }
}
