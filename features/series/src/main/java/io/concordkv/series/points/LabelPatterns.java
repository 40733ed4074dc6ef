package io.concordkv.series.points;

import com.google.re2j.PatternSyntaxException;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// Compiles the regular expressions of one selector. RE2/J matches in linear time, but has no limit
/// for the size of an expression or for its recursion. This class adds them. A [ValueList] needs
/// neither limit.
final class LabelPatterns {
  /// Limit of the characters of all expressions, with repetitions written out.
  private static final int MAX_SIZE = 2000;

  private static final int MAX_GROUPS = 100;
  private static final int BYTES_PER_SIZE = 2048;

  /// A repetition, with the end of the group or quotation that it repeats.
  private static final Pattern REPEAT = Pattern.compile("([)E]?)\\{(\\d{1,9})(?:,(\\d{0,9}))?}");

  private static final Pattern IGNORES_CASE = Pattern.compile("\\(\\?[a-zA-Z]*i");

  // RE2/J searches without end for the other case of these old Cyrillic letters.
  private static final int FIRST_UNFOLDABLE = 0x1c80;
  private static final int LAST_UNFOLDABLE = 0x1c88;

  /// A character by its number, or as itself.
  private static final Pattern CHARACTER =
      Pattern.compile("(?s)\\\\x\\{0*(\\p{XDigit}{1,6})}|\\\\?(.)");

  private final LongConsumer reserve;
  private double size;
  private long reservedBytes;

  /// @param reserve gets the memory of all expressions so far
  LabelPatterns(LongConsumer reserve) {
    this.reserve = reserve;
  }

  /// Returns a test of whole values. A dot matches line ends, too.
  Predicate<String> compile(String expression) {
    var values = ValueList.parse(expression, this::reserveMore);
    if (values != null) {
      return values::contains;
    }
    double ownSize = size(expression);
    size += ownSize;
    if (size > MAX_SIZE || expression.chars().filter(each -> each == '(').count() > MAX_GROUPS) {
      throw SeriesName.invalid(
          "regular expressions may have at most 100 groups and 2,000 characters, with their repetitions written out. Only a list of escaped values, such as a\\.b|c, may be longer");
    }
    if (IGNORES_CASE.matcher(expression).find() && hasUnfoldable(expression)) {
      throw SeriesName.invalid(
          "(?i) permits no letter from U+1C80 to U+1C88, and no range with them: write both cases, as in [aA]");
    }
    reserveMore((long) (ownSize * BYTES_PER_SIZE));
    try {
      return com.google.re2j.Pattern.compile(expression, com.google.re2j.Pattern.DOTALL)::matches;
    } catch (PatternSyntaxException e) {
      throw SeriesName.invalid("%.300s".formatted(e.getMessage()));
    }
  }

  private void reserveMore(long bytes) {
    reservedBytes += bytes;
    reserve.accept(reservedBytes);
  }

  /// Each bare hyphen between two brackets counts as a range.
  private static boolean hasUnfoldable(String expression) {
    int previous = 0;
    int rangeBegin = Integer.MAX_VALUE;
    for (var at = CHARACTER.matcher(expression); at.find(); ) {
      int character =
          at.group(1) == null ? at.group(2).codePointAt(0) : Integer.parseInt(at.group(1), 16);
      if (character >= FIRST_UNFOLDABLE && Math.min(rangeBegin, character) <= LAST_UNFOLDABLE) {
        return true;
      }
      boolean range =
          at.group().equals("-")
              && expression.lastIndexOf('[', at.start()) >= 0
              && expression.indexOf(']', at.start()) >= 0;
      rangeBegin = range ? previous : Integer.MAX_VALUE;
      previous = character;
    }
    return false;
  }

  /// An upper bound: a repeated group counts as all characters before it.
  private static double size(String expression) {
    double size = 0;
    int end = 0;
    for (var repeat = REPEAT.matcher(expression); repeat.find(); end = repeat.end()) {
      var most =
          repeat.group(3) == null || repeat.group(3).isEmpty() ? repeat.group(2) : repeat.group(3);
      int times = Math.max(1, Integer.parseInt(most));
      size += repeat.end() - end;
      size = repeat.group(1).isEmpty() ? size + times : size * times;
    }
    return size + expression.length() - end;
  }
}
