package io.concordkv.base.text;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/// Periods as users type them: `300ms`, `1h30m`, `1.5d`, `2 weeks`. Only `0` needs no unit.
///
/// A day has 24 hours, and a year 365 days. Spaces and letter case do not count, with one
/// exception: the unit `M` is refused, because it can mean minutes or months.
public final class Periods {
  private static final Pattern PART =
      Pattern.compile("(?=\\.?\\d)(\\d{0,19})(\\.\\d*|)([a-zA-Zµμ]+)");
  private static final int MAX_CHARS = 100;

  private Periods() {}

  /// Returns a period whose milliseconds fit into a `long`.
  ///
  /// @throws NumberFormatException with advice for the user
  public static Duration parse(String typed) {
    var text = typed.replaceAll("[\\s\\h]", "");
    if (text.equals("0")) {
      return Duration.ZERO;
    }
    var sum = Duration.ZERO;
    var part = PART.matcher(text);
    try {
      do {
        if (text.length() > MAX_CHARS || !part.lookingAt()) {
          throw malformed();
        }
        sum = sum.plus(multiple(part.group(1), part.group(2), unit(part.group(3))));
      } while (part.region(part.end(), text.length()).regionStart() < text.length());
      var _ = sum.toMillis();
      return sum;
    } catch (ArithmeticException _) {
      throw new NumberFormatException("it is too long");
    }
  }

  /// Parses the period of a timer. Its nanoseconds must fit into a `long`, which holds 292 years.
  public static Duration parseTimer(String typed) {
    var period = parse(typed);
    if (period.compareTo(Duration.ofNanos(Long.MAX_VALUE)) > 0) {
      throw new NumberFormatException("it is too long");
    }
    return period;
  }

  /// The period in its largest exact unit, up to days.
  public static String format(long millis) {
    for (var name : List.of("d", "h", "m", "s")) {
      long size = unit(name).toMillis();
      if (millis % size == 0) {
        return millis / size + name;
      }
    }
    return millis + "ms";
  }

  /// Avoids `BigDecimal`, which takes long to load when a server starts.
  private static Duration multiple(String whole, String fraction, Duration unit) {
    long count = Long.parseLong("0" + whole);
    return Duration.ofSeconds(
            Math.multiplyExact(count, unit.toSeconds()),
            Math.multiplyExact(count, unit.toNanosPart()))
        .plusNanos(
            fraction.isEmpty()
                ? 0
                : Math.round(Double.parseDouble("0" + fraction) * (double) unit.toNanos()));
  }

  private static Duration unit(String name) {
    return switch (name.equals("M") ? "month" : name.toLowerCase(Locale.ROOT)) {
      case "ns" -> Duration.ofNanos(1);
      case "us", "µs", "μs" -> Duration.ofNanos(1000);
      case "ms" -> Duration.ofMillis(1);
      case "s", "sec", "secs", "second", "seconds" -> Duration.ofSeconds(1);
      case "m", "min", "mins", "minute", "minutes" -> Duration.ofMinutes(1);
      case "h", "hour", "hours" -> Duration.ofHours(1);
      case "d", "day", "days" -> Duration.ofDays(1);
      case "w", "week", "weeks" -> Duration.ofDays(7);
      case "y", "year", "years" -> Duration.ofDays(365);
      case "mo", "month", "months" ->
          throw new NumberFormatException(
              "M and months are ambiguous. Write m (minutes), or 30d for a month");
      default -> throw malformed();
    };
  }

  private static NumberFormatException malformed() {
    return new NumberFormatException("use the units ms, s, m (minutes), h, d, w and y, as in 30d");
  }
}
