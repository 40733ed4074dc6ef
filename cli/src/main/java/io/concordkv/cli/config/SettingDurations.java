package io.concordkv.cli.config;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;

/// Parses durations as etcd does: `5m`, `1h30m`, `1.5s`, `300ms`. Only `0` needs no unit.
public final class SettingDurations {
  private static final Pattern PART = Pattern.compile("([0-9]+\\.?[0-9]*|\\.[0-9]+)([a-zµμ]+)");

  private static final Map<String, Long> NANOS =
      Map.of(
          "ns", 1L,
          "us", 1_000L,
          "µs", 1_000L,
          "μs", 1_000L,
          "ms", 1_000_000L,
          "s", 1_000_000_000L,
          "m", 60_000_000_000L,
          "h", 3_600_000_000_000L);

  private SettingDurations() {}

  /// @throws NumberFormatException also for more than 292 years
  public static Duration parse(String text) {
    var rest = text.strip();
    if (rest.equals("0")) {
      return Duration.ZERO;
    }
    long nanos = 0;
    // BigDecimal takes long to load when a server starts, and the defaults have no fractions.
    BigDecimal fractions = null;
    var part = PART.matcher(rest);
    int end = 0;
    while (part.find() && part.start() == end) {
      var number = part.group(1);
      var unit = NANOS.get(part.group(2));
      if (unit == null) {
        throw new NumberFormatException(text);
      } else if (number.indexOf('.') < 0) {
        nanos = sum(nanos, number, unit);
      } else {
        var fraction = new BigDecimal(number).multiply(BigDecimal.valueOf(unit));
        fractions = fractions == null ? fraction : fractions.add(fraction);
      }
      end = part.end();
    }
    if (end == 0 || end < rest.length()) {
      throw new NumberFormatException(text);
    }
    if (fractions == null) {
      return Duration.ofNanos(nanos);
    }
    var sum = fractions.add(BigDecimal.valueOf(nanos));
    if (sum.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
      throw new NumberFormatException(text);
    }
    return Duration.ofNanos(sum.longValue());
  }

  private static long sum(long nanos, String number, long unit) {
    try {
      return Math.addExact(nanos, Math.multiplyExact(Long.parseLong(number), unit));
    } catch (ArithmeticException tooLong) {
      throw new NumberFormatException(number);
    }
  }
}
