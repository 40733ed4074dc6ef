package io.concordkv.cli.series;

import io.concordkv.base.text.Periods;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.rows.RowOptions;
import io.concordkv.cli.rows.TypedTimes;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Times and durations as users type them.
final class SeriesTimes {
  /// The meanings of a time that has only digits.
  enum NumberFormat {
    SECONDS,
    MILLISECONDS,
    DIGITS
  }

  private static final Pattern NUMBER = Pattern.compile("-?\\d{1,15}(\\.\\d{1,9})?");

  /// Year, month and day, and perhaps hour, minute and second.
  private static final Pattern DIGITS =
      Pattern.compile(
          "(\\d{4})(0[1-9]|1[0-2])([0-2]\\d|3[01])(?:([01]\\d|2[0-4])(?:([0-5]\\d)([0-5]\\d)?)?)?(?:\\.0+)?");

  /// Numbers that are more often dates, such as 260301100000, or in another unit. Counted from
  /// 1970, they lie before 1980, or in the years 2049 to 5138.
  private static final Pattern UNLIKELY =
      Pattern.compile(
          "(0\\d+|(2[5-9]|[3-9]\\d)\\d{8}|\\d{11}|([12]\\d\\d|30\\d|31[0-4])\\d{9})(\\.\\d+)?");

  private static final Pattern FINE_SECONDS = Pattern.compile(":\\d\\d[.,]\\d{3}0*[1-9]");
  private static final Pattern FRACTION = Pattern.compile("\\s*@?(-?\\d+\\.0*[1-9]\\d*)\\s*");

  private SeriesTimes() {}

  /// Whether a time has lost digits in `millis`, which this class has read from `text`.
  static boolean isTruncated(String text, long millis) {
    // A number with a fraction is exact only if it counts seconds.
    var number = FRACTION.matcher(text);
    return number.matches()
        ? new BigDecimal(number.group(1)).compareTo(BigDecimal.valueOf(millis, 3)) != 0
        : FINE_SECONDS.matcher(text).find();
  }

  /// Reads one of the [Periods], as milliseconds.
  static long duration(String option, String text) {
    var advice = "the minimum is 1ms";
    try {
      var period = Periods.parse(text);
      if (period.isZero() || period.toMillis() > 0) {
        return period.toMillis();
      }
    } catch (NumberFormatException e) {
      advice = e.getMessage();
    }
    throw new CommandFailure(
        ExitCode.BAD_ARGUMENTS, option + "=" + text + " is not a duration: " + advice);
  }

  /// Reads one of the [TypedTimes], or as [#absolute].
  static long time(String option, String text, ZoneId zone) {
    var advice = "write now, -7d, 2026-01-31, 2026-01-31T12:00:00Z or @1769860800";
    try {
      var time =
          isDoubtful(text.strip())
              ? null
              : TypedTimes.parse(
                  text.isBlank() ? "now" : text, Instant.now().atZone(ZoneId.systemDefault()));
      time = time == null ? absolute(text.strip(), RowOptions.inZone(zone), null) : time;
      if (time != null) {
        return time;
      }
    } catch (IllegalArgumentException e) {
      advice = e.getMessage();
    }
    throw new CommandFailure(
        ExitCode.BAD_ARGUMENTS, option + "=" + text + " is not a time: " + advice);
  }

  /// Reads a date, a time, or seconds or milliseconds since 1970. Returns null if the text is none
  /// of these.
  ///
  /// @param format the meaning of a number, or null if a number must have only one likely meaning
  static @Nullable Long absolute(String text, RowOptions options, @Nullable NumberFormat format) {
    if (format != null && format != NumberFormat.DIGITS && NUMBER.matcher(text).matches()) {
      return new BigDecimal(text)
          .movePointRight(format == NumberFormat.SECONDS ? 3 : 0)
          .longValue();
    }
    var millis = format == null ? TypedTimes.sinceEpoch(text) : null;
    if (millis != null) {
      return isDoubtful(text) ? null : millis;
    }
    var digits = DIGITS.matcher(text);
    boolean date = digits.matches() && (format != null || isRecent(text));
    var time =
        options.time(
            date
                ? "%s-%s-%sT%s:%s:%s"
                    .formatted(
                        IntStream.rangeClosed(1, 6)
                            .mapToObj(i -> Objects.requireNonNullElse(digits.group(i), "00"))
                            .toArray())
                : text);
    return time == null ? null : time.toEpochMilli();
  }

  private static boolean isDoubtful(String text) {
    return UNLIKELY.matcher(text).matches() || (isRecent(text) && DIGITS.matcher(text).matches());
  }

  private static boolean isRecent(String digits) {
    return digits.startsWith("19") || digits.startsWith("20");
  }
}
