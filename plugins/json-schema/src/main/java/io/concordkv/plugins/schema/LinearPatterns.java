package io.concordkv.plugins.schema;

import com.google.re2j.PatternSyntaxException;
import com.networknt.schema.regex.RegularExpression;
import com.networknt.schema.regex.RegularExpressionFactory;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/// The patterns of one schema. RE2 matches in linear time, but it expands repetitions, so their sum
/// has a limit.
final class LinearPatterns implements RegularExpressionFactory {
  private static final int MAX_SIZE = 20_000;
  private static final int MAX_CHARS = 2000;
  private static final long UNIT_BYTES = 200;
  static final long MAX_BYTES = MAX_SIZE * UNIT_BYTES;

  /// The size of the table of a class such as `\p{L}`.
  private static final int PROPERTY_SIZE = 40;

  /// An escape, a class, a repetition with its bounds as groups, flags, or one character.
  private static final Pattern PART =
      Pattern.compile(
          "\\\\[pPx]\\{[^}]*}|\\\\.|\\[\\^?]?(?:\\[:\\^?\\w+:]|\\\\.|[^]])*+]|\\{(\\d{1,4})(?:,(\\d{1,4})?)?}|\\(\\?[imsU-]|.",
          Pattern.DOTALL);

  private static final Pattern ESCAPE = Pattern.compile("\\\\(?:u(\\p{XDigit}{4})|.)");

  private final Map<String, RegularExpression> compiled = new HashMap<>();
  private long size;

  synchronized long memoryBytes() {
    return size * UNIT_BYTES;
  }

  @Override
  public synchronized RegularExpression getRegularExpression(String pattern) {
    return compiled.computeIfAbsent(pattern, this::compile);
  }

  private RegularExpression compile(String pattern) {
    var re2 =
        ESCAPE.matcher(pattern).replaceAll(found -> found.group(1) == null ? "$0" : "\\\\x{$1}");
    size += re2.length() > MAX_CHARS ? MAX_SIZE + 1 : expandedSize(re2);
    if (size > MAX_SIZE) {
      throw new IllegalArgumentException(
          "the patterns are too large; use maxLength in place of repetitions: " + pattern);
    }
    try {
      var program = com.google.re2j.Pattern.compile(re2);
      return text -> program.matcher(new InterruptibleText(text)).find();
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException(
          "patterns have the syntax of RE2, without lookaround and back references: "
              + e.getMessage(),
          e);
    }
  }

  private static long expandedSize(String pattern) {
    var groupStarts = new ArrayDeque<Long>();
    long sum = 4 + PROPERTY_SIZE * (pattern.split("\\\\[pP]", -1).length - 1L);
    long last = 0;
    for (var part = PART.matcher(pattern); sum <= MAX_SIZE && part.find(); ) {
      var text = part.group();
      if (text.equals("\\Q") || text.startsWith("(?")) {
        throw new IllegalArgumentException("patterns of JSON Schema do not have " + text);
      } else if (part.group(1) != null) {
        long copies = (last + 1) * Long.parseLong(part.group(part.group(2) == null ? 1 : 2));
        sum += copies;
        last += copies;
      } else {
        if (text.equals("(")) {
          groupStarts.push(sum);
        }
        sum++;
        last = text.equals(")") && !groupStarts.isEmpty() ? sum - groupStarts.pop() : 1;
      }
    }
    return sum;
  }

  private record InterruptibleText(String text) implements CharSequence {
    @Override
    public char charAt(int index) {
      BoundedEvaluation.stopIfInterrupted();
      return text.charAt(index);
    }

    @Override
    public int length() {
      return text.length();
    }

    @Override
    public CharSequence subSequence(int start, int end) {
      return text.subSequence(start, end);
    }

    @Override
    public String toString() {
      return text;
    }
  }
}
