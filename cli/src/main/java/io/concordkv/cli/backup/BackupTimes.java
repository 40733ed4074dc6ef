package io.concordkv.cli.backup;

import io.concordkv.cli.config.SettingDurations;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/// Periods and times as operators type and read them.
final class BackupTimes {
  private static final Pattern DAYS = Pattern.compile("(\\d{1,5})([dw])(.*)");

  private BackupTimes() {}

  /// Parses `90s`, `1h30m`, `7d` or `2w`.
  static Duration period(String option, String typed) {
    var text = typed.replace(" ", "").toLowerCase(Locale.ROOT);
    var days = DAYS.matcher(text);
    try {
      if (!days.matches()) {
        return SettingDurations.parse(text);
      }
      var whole =
          Duration.ofDays(Long.parseLong(days.group(1)) * (days.group(2).equals("w") ? 7 : 1));
      return days.group(3).isEmpty() ? whole : whole.plus(SettingDurations.parse(days.group(3)));
    } catch (NumberFormatException _) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "%s needs a period such as 30m, 24h or 7d, not \"%s\"".formatted(option, typed));
    }
  }

  /// Parses a time with its zone, or a period before `now` such as `-15m` or `15m ago`.
  static long time(String typed, Instant now) {
    var text = typed.strip().toUpperCase(Locale.ROOT);
    try {
      var time =
          text.startsWith("-") || text.endsWith("AGO")
              ? now.minus(period("--time", text.replaceAll("^-|AGO$", "")))
              : OffsetDateTime.parse(
                      text.replaceFirst("(?<=^.{10}) ", "T")
                          .replace(" ", "")
                          .replace(',', '.')
                          .replaceFirst("(UTC|GMT)$", "Z")
                          .replaceFirst("([+-]\\d\\d)(\\d\\d)$", "$1:$2"))
                  .toInstant();
      return time.toEpochMilli();
    } catch (DateTimeException | ArithmeticException _) {
      throw new CommandFailure(
          ExitCode.BAD_ARGUMENTS,
          "--time needs a time with its zone, such as 2026-05-04T12:00:00Z or \"2026-05-04 14:00 +02:00\", or a period such as -15m");
    }
  }

  static String shown(long millis) {
    return millis == 0 ? "never" : Instant.ofEpochMilli(millis).toString();
  }

  /// The period in its largest exact unit.
  static String shownPeriod(long millis) {
    for (var unit : List.of("d", "h", "m", "s")) {
      long size = period("", "1" + unit).toMillis();
      if (millis % size == 0) {
        return millis / size + unit;
      }
    }
    return millis + "ms";
  }
}
