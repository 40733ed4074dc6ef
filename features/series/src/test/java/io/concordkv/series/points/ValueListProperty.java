package io.concordkv.series.points;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.re2j.Pattern;
import io.concordkv.proto.v1.LabelMatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Compares lists of values with RE2/J, which matches the same expressions.
final class ValueListProperty {
  private static final List<String> CHARACTERS =
      "abEQx01,-_/:#&~ \n\t\0\\.+*?()|[]{}^$é北😀"
          .codePoints()
          .mapToObj(Character::toString)
          .toList();

  /// Parts of lists and of other expressions.
  private static final List<String> TOKENS =
      List.of(
          ("a a b | | | ( ) (?: (?i) ^ $ \\ \\\\ \\. \\| \\Q \\E \\d \\b \\n \\v \\_ \\é \\0 \\1"
                  + " \\141 \\x61 \\x6 \\x{e9} \\x{110000} \\x{d83d} \\x{de00} { } {2} {1,} {,2} [ ] . *"
                  + " + ? 2 😀")
              .split(" ", -1));

  private static final List<UnaryOperator<String>> ESCAPES =
      List.of(
          // Go's regexp.QuoteMeta, Grafana, and Python's re.escape before and since 3.7.
          value -> value.replaceAll("[\\\\.+*?()|\\[\\]{}^$]", "\\\\$0"),
          value -> value.replaceAll("[\\\\^$*+?.()|\\[\\]{}/]", "\\\\$0"),
          value -> value.replaceAll("[^a-zA-Z0-9_]", "\\\\$0"),
          value -> value.replaceAll("[()\\[\\]{}?*+\\-|^$\\\\.&~# \t\n]", "\\\\$0"),
          java.util.regex.Pattern::quote,
          value ->
              value
                  .codePoints()
                  .mapToObj(each -> (each < 256 ? "\\x%02x" : "\\x{%X}").formatted(each))
                  .collect(Collectors.joining()));

  private static final List<String> FRAMES =
      List.of("%s", "(%s)", "(?:%s)", "^(%s)$", "^(?:%s)$", "((%s))", "^%s$");

  private static <T> T pick(List<T> all, Random random) {
    return all.get(random.nextInt(all.size()));
  }

  private static String text(List<String> parts, int longest, Random random) {
    return Stream.generate(() -> pick(parts, random))
        .limit(random.nextInt(longest + 1))
        .collect(Collectors.joining());
  }

  private static SeriesSelector selector(LabelMatcher.Test test, String expression) {
    var matcher = LabelMatcher.newBuilder().setLabel("a").setTest(test).setValue(expression);
    return new SeriesSelector("", List.of(matcher.build()), _ -> {});
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void escaped_values_are_a_list_that_selects_as_the_expression_does(long seed) {
    var random = new Random(seed);
    for (int round = 0; round < 300; round++) {
      var values =
          IntStream.range(0, round % 100 == 0 ? 600 : random.nextInt(1, 6))
              .mapToObj(_ -> text(CHARACTERS, 5, random))
              .toList();
      var escape = pick(ESCAPES, random);
      var each = pick(FRAMES, random);
      var expression =
          pick(FRAMES, random)
              .formatted(
                  values.stream()
                      .map(value -> each.formatted(escape.apply(value)))
                      .collect(Collectors.joining("|")));
      assertThat(ValueList.parse(expression, _ -> {})).as(expression).hasSameElementsAs(values);

      var model = Pattern.compile(expression, Pattern.DOTALL);
      var matches = selector(LabelMatcher.Test.MATCHES, expression);
      var excludes = selector(LabelMatcher.Test.NOT_MATCHES, expression);
      for (var value :
          List.of(
              "",
              pick(values, random),
              pick(values, random) + "\n",
              pick(values, random) + "|" + pick(values, random),
              text(CHARACTERS, 2, random))) {
        var series = new SeriesName("up", Map.of("a", value));
        assertThat(List.of(matches.matches(series), !excludes.matches(series)))
            .as("%s at %s", expression, value)
            .containsOnly(model.matches(value));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void no_other_expression_passes_as_a_list(long seed) {
    var random = new Random(seed);
    int lists = 0;
    for (int round = 0; round < 30_000; round++) {
      var expression = text(TOKENS, 6, random);
      var values = ValueList.parse(expression, _ -> {});
      if (values != null) {
        lists++;
        var model = Pattern.compile(expression, Pattern.DOTALL);
        var candidates = new ArrayList<>(values);
        candidates.addAll(List.of("", "a", "b", "A", "aa", "ab", "2", "\n", "😀", expression));
        for (var value : candidates) {
          assertThat(values.contains(value))
              .as("%s at %s", expression, value)
              .isEqualTo(model.matches(value));
        }
      }
    }
    assertThat(lists).isBetween(5000, 25_000);
  }
}
