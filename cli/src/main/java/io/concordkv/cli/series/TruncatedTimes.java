package io.concordkv.cli.series;

import java.math.BigDecimal;
import java.util.Optional;
import java.util.regex.Pattern;

/// Counts the times that lose digits, because a series keeps only milliseconds.
final class TruncatedTimes {
  private static final Pattern FINE_SECONDS = Pattern.compile(":\\d\\d[.,]\\d{3}0*[1-9]");
  private static final Pattern FRACTION = Pattern.compile("\\s*@?(-?\\d+\\.0*[1-9]\\d*)\\s*");

  private long count;
  private String example = "";

  /// @param millis the result of [SeriesTimes] for `text`
  void observe(String text, long millis) {
    // A number with a fraction is exact only if it counts seconds.
    var number = FRACTION.matcher(text);
    if (number.matches()
        ? new BigDecimal(number.group(1)).compareTo(BigDecimal.valueOf(millis, 3)) != 0
        : FINE_SECONDS.matcher(text).find()) {
      count++;
      example = text;
    }
  }

  Optional<String> warning() {
    return count == 0
        ? Optional.empty()
        : Optional.of(
            "warning: truncated times: %d, such as %s. A series keeps one point per millisecond"
                .formatted(count, example));
  }
}
