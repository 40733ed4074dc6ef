package io.concordkv.series.points;

import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Recognizes a regular expression of RE2 that is only a list of literal values, as dashboards
/// generate it. A hash set then replaces the expression, so only memory limits its size.
///
/// ```
/// list  = value { "|" value }
/// value = { "(" | "(?:" | "^" } { character | escape | "\Q" text "\E" } { ")" | "$" }
/// ```
///
/// The parentheses must be balanced. A group then starts and ends where its values do, so neither
/// groups nor anchors change the result.
final class ValueList {
  /// The memory of a value in the set, without its characters.
  private static final int VALUE_BYTES = 112;

  private static final int MAX_DEPTH = 100;
  private static final String OPERATORS = ".+*?([^";
  private static final String CONTROL_LETTERS = "afnrtv";
  private static final String CONTROL_CHARACTERS = "\007\f\n\r\t\013";

  /// A brace that starts no repetition is a literal.
  private static final Pattern REPETITION = Pattern.compile("\\{\\d++(,\\d*+)?}");

  private static final Pattern NUMBERED =
      Pattern.compile("x(\\p{XDigit}{2})|x\\{(\\p{XDigit}{1,6})}|(0[0-7]{0,2}|[1-7][0-7]{1,2})");

  private final String text;
  private final Matcher repetition;
  private final Matcher numbered;
  private final StringBuilder value = new StringBuilder();
  private int at;

  private ValueList(String text) {
    this.text = text;
    repetition = REPETITION.matcher(text);
    numbered = NUMBERED.matcher(text);
  }

  /// Returns the values that `expression` matches; null if it is no list.
  ///
  /// @param reserve gets the memory of the values before they are stored
  static @Nullable Set<String> parse(String expression, LongConsumer reserve) {
    var count = new int[1];
    if (!new ValueList(expression).read(_ -> count[0]++)) {
      return null;
    }
    reserve.accept((long) count[0] * VALUE_BYTES + (long) Character.BYTES * expression.length());
    var values = HashSet.<String>newHashSet(count[0]);
    boolean _ = new ValueList(expression).read(each -> values.add(each.toString()));
    return values;
  }

  /// Returns false if the text is no list.
  private boolean read(Consumer<CharSequence> values) {
    int depth = 0;
    do {
      while (skip("(?:") || skip("(") || skip("^")) {
        depth += text.charAt(at - 1) == '^' ? 0 : 1;
      }
      if (depth > MAX_DEPTH) {
        return false;
      }
      value.setLength(0);
      while (at < text.length() && "|)$".indexOf(text.charAt(at)) < 0) {
        if (!readLiteral()) {
          return false;
        }
      }
      while (skip(")") || skip("$")) {
        depth -= text.charAt(at - 1) == '$' ? 0 : 1;
      }
      values.accept(value);
    } while (depth >= 0 && skip("|"));
    return depth == 0 && at == text.length();
  }

  private boolean readLiteral() {
    if (skip("\\Q")) {
      int end = text.indexOf("\\E", at);
      value.append(text, at, end < 0 ? text.length() : end);
      at = end < 0 ? text.length() : end + 2;
      return true;
    } else if (skip("\\")) {
      return at < text.length() && readEscape();
    }
    char next = text.charAt(at);
    if (OPERATORS.indexOf(next) >= 0
        || (next == '{' && repetition.region(at, text.length()).lookingAt())) {
      return false;
    }
    value.append(next);
    at++;
    return true;
  }

  private boolean readEscape() {
    if (numbered.region(at, text.length()).lookingAt()) {
      int character =
          numbered.group(3) != null
              ? Integer.parseInt(numbered.group(3), 8)
              : Integer.parseInt(numbered.group(numbered.group(1) == null ? 2 : 1), 16);
      // Two surrogates would form a character that the expression does not match.
      if (!Character.isValidCodePoint(character)
          || Character.getType(character) == Character.SURROGATE) {
        return false;
      }
      value.appendCodePoint(character);
      at = numbered.end();
      return true;
    }
    char next = text.charAt(at++);
    int control = CONTROL_LETTERS.indexOf(next);
    value.append(control < 0 ? next : CONTROL_CHARACTERS.charAt(control));
    // Old versions of Python also escape characters outside ASCII, and RE2/J accepts that.
    return control >= 0 || next > 0x7f || !Character.isLetterOrDigit(next);
  }

  private boolean skip(String sign) {
    boolean found = text.startsWith(sign, at);
    at += found ? sign.length() : 0;
    return found;
  }
}
