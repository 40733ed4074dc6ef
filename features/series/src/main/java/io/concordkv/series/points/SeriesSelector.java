package io.concordkv.series.points;

import io.concordkv.mvcc.Span;
import io.concordkv.proto.v1.LabelMatcher;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The conditions of a request for the names and labels of series.
public final class SeriesSelector {
  /// The memory for parsing a text: a growing buffer, and the resulting value.
  private static final int BYTES_PER_CHARACTER = 8;

  private final List<LabelMatcher> matchers;
  private final List<Predicate<String>> tests;

  /// Fails with `BAD_SERIES` for wrong or too large conditions.
  ///
  /// @param reserve gets the memory of the conditions before they are compiled
  public SeriesSelector(String text, List<LabelMatcher> more, LongConsumer reserve) {
    long textBytes = (long) BYTES_PER_CHARACTER * text.length();
    reserve.accept(textBytes);
    var parsed = SelectorText.parse(text);
    SelectorText.checkCount(parsed.size() + more.size());
    matchers = Stream.concat(parsed.stream(), more.stream()).toList();
    var patterns = new LabelPatterns(bytes -> reserve.accept(textBytes + bytes));
    tests = matchers.stream().map(each -> test(each, patterns)).toList();
  }

  private static Predicate<String> test(LabelMatcher matcher, LabelPatterns patterns) {
    var wanted = matcher.getValue();
    return switch (matcher.getTest()) {
      case EQUAL -> wanted::equals;
      case NOT_EQUAL -> Predicate.not(wanted::equals);
      case MATCHES -> patterns.compile(wanted);
      case NOT_MATCHES -> patterns.compile(wanted).negate();
      case UNRECOGNIZED ->
          throw SeriesName.invalid("this member does not know the test of a condition");
    };
  }

  /// The keys of all names that can match.
  public Span span() {
    return matchers.stream()
        .filter(each ->
            each.getTest() == LabelMatcher.Test.EQUAL
                && each.getLabel().equals(SeriesName.NAME_LABEL))
        .findFirst()
        .map(LabelMatcher::getValue)
        // A name above the limit matches nothing, and so does its start.
        .map(name -> name.substring(0, Math.min(name.length(), SeriesName.MAX_NAME_CHARACTERS + 1)))
        .map(SeriesKeys::named)
        .orElse(SeriesKeys.NAMES);
  }

  /// Whether a condition excludes the empty value. Other selectors can match all series by mistake.
  public boolean isSpecific() {
    return tests.stream().anyMatch(test -> !test.test(""));
  }

  public boolean matches(SeriesName series) {
    return IntStream.range(0, tests.size())
        .allMatch(i -> tests.get(i).test(series.value(matchers.get(i).getLabel())));
  }
}
