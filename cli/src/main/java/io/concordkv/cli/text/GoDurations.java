package io.concordkv.cli.text;

import io.concordkv.base.text.Periods;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// The [Periods] in the options of client commands. A number without a unit means seconds.
public final class GoDurations {
  private GoDurations() {}

  public static Duration parse(String text) {
    try {
      var period = Periods.parse(text.matches("\\d+") ? text + "s" : text);
      return Duration.ofNanos(TimeUnit.NANOSECONDS.convert(period));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("expected a duration such as 5s or 200ms", e);
    }
  }
}
