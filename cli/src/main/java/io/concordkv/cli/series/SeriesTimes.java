package io.concordkv.cli.series;

import io.concordkv.cli.config.SettingDurations;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.rows.RowOptions;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Times and durations as users type them.
final class SeriesTimes {
  private static final Pattern DAYS = Pattern.compile("(\\d{1,5})([dwy])(.*)");
  private static final Pattern EPOCH = Pattern.compile("\\d{9,13}(\\.\\d+)?");

  /// Seconds reach it in the year 5138, milliseconds in 1973.
  private static final long FIRST_MILLIS = 100_000_000_000L;

  private SeriesTimes() {}

  /// Reads `90s`, `1h30m`, `30d`, `2w` or `1y`, as milliseconds.
  static long duration(String option, String text) {
    var plain = text.strip().toLowerCase(Locale.ROOT);
    var days = DAYS.matcher(plain);
    try {
      var sum =
          days.matches()
              ? Duration.ofDays(
                      Long.parseLong(days.group(1))
                          * List.of(1, 7, 365).get("dwy".indexOf(days.group(2))))
                  .plus(SettingDurations.parse(days.group(3) + "0s"))
              : SettingDurations.parse(plain);
      // A retention of 6M must not become six minutes.
      if (!text.contains("M")
          && !plain.matches(".*[a-z][\\d.]+")
          && (sum.isZero() || sum.toMillis() > 0)) {
        return sum.toMillis();
      }
    } catch (NumberFormatException _) {
      // The error below names the units.
    }
    throw new CommandFailure(
        ExitCode.BAD_ARGUMENTS,
        option
            + "="
            + text
            + " is no duration: use the units ms, s, m (minutes), h, d, w and y, as in 30d");
  }

  /// The text that [#duration] reads, in the largest unit that fits.
  static String text(long millis) {
    return Stream.of(
            Map.entry("d", 86_400_000),
            Map.entry("h", 3_600_000),
            Map.entry("m", 60_000),
            Map.entry("s", 1000))
        .filter(unit -> millis % unit.getValue() == 0)
        .findFirst()
        .map(unit -> millis / unit.getValue() + unit.getKey())
        .orElse(millis + "ms");
  }

  /// Reads `now`, `-7d`, `now-7d`, or as [#absolute].
  static long time(String option, String text) {
    var relative = text.strip().replaceFirst("(?i)^now", "");
    if (relative.isEmpty() || relative.startsWith("-")) {
      return System.currentTimeMillis()
          - (relative.isEmpty() ? 0 : duration(option, relative.substring(1)));
    }
    var time = absolute(text.strip(), new RowOptions());
    if (time == null) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          option + "=" + text + " is no time: write now, -7d, 2026-01-31 or 2026-01-31T12:00:00Z");
    }
    return time;
  }

  /// Reads a date, a time, or seconds or milliseconds since 1970. Null: the text is none of these.
  static @Nullable Long absolute(String text, RowOptions options) {
    if (EPOCH.matcher(text).matches()) {
      var number = new BigDecimal(text);
      return number.movePointRight(number.longValue() < FIRST_MILLIS ? 3 : 0).longValue();
    }
    var time = options.time(text);
    return time == null ? null : time.toEpochMilli();
  }
}
