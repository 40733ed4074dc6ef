package io.concordkv.cli.backup;

import io.concordkv.base.text.Periods;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.rows.TypedTimes;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;

/// Periods and times as operators type and read them.
final class BackupTimes {
  private BackupTimes() {}

  static Duration period(String option, String typed) {
    try {
      return Periods.parse(typed);
    } catch (NumberFormatException e) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "%s needs a period such as 30m, 24h or 7d, not \"%s\": %s"
              .formatted(option, typed, e.getMessage()));
    }
  }

  /// Parses a time with its zone, or a period before `now` such as `-15m` or `15m ago`.
  static long time(String typed, Instant now) {
    var advice = "";
    try {
      var time = TypedTimes.parse(typed, now.atZone(ZoneId.systemDefault()));
      if (time != null) {
        return time;
      }
    } catch (IllegalArgumentException e) {
      advice = ": " + e.getMessage();
    }
    throw new CommandFailure(
        ExitCode.BAD_ARGUMENTS,
        "--time needs a time with its zone, such as 2026-05-04T12:00:00Z or \"2026-05-04 14:00 +02:00\", or a period such as -15m"
            + advice);
  }

  static String shown(long millis) {
    return millis == 0 ? "never" : Instant.ofEpochMilli(millis).toString();
  }

  /// The period in its largest exact unit.
  static String shownPeriod(long millis) {
    return Periods.format(millis);
  }
}
