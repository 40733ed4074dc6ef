package io.concordkv.cli.text;

import java.util.ArrayList;
import java.util.List;

/// Splits a line into words as `etcdctl txn` does. Quotes count only at the start of a word:
/// `'...'` is taken literally, `"..."` may have the escapes of Go, and in all other words quotes
/// and backslashes are ordinary characters.
public final class WordSplitter {
  private WordSplitter() {}

  /// @throws IllegalArgumentException if a quote is not closed or an escape is unknown
  public static List<String> of(String untrimmed) {
    var line = trimmed(untrimmed);
    var words = new ArrayList<String>();
    var at = 0;
    while (at < line.length()) {
      var c = line.charAt(at);
      if (isBlank(c)) {
        at++;
      } else if (c == '\'' || c == '"') {
        var end = QuotedText.end(line, at);
        words.add(QuotedText.content(line.substring(at, end)));
        at = end;
      } else {
        var start = at;
        while (at < line.length() && !isBlank(line.charAt(at))) {
          at++;
        }
        words.add(line.substring(start, at));
      }
    }
    return words;
  }

  /// The line without white space at its ends, as Go's `strings.TrimSpace` defines it.
  public static String trimmed(String line) {
    var start = 0;
    var end = line.length();
    while (start < end && isSpace(line.charAt(start))) {
      start++;
    }
    while (start < end && isSpace(line.charAt(end - 1))) {
      end--;
    }
    return line.substring(start, end);
  }

  private static boolean isSpace(char c) {
    return switch (c) {
      case 0x1c, 0x1d, 0x1e, 0x1f -> false;
      case 0x85, 0xa0, 0x2007, 0x202f -> true;
      default -> Character.isWhitespace(c);
    };
  }

  private static boolean isBlank(char c) {
    return c == ' ' || c == '\t' || c == '\n' || c == '\f' || c == '\r';
  }
}
