package io.concordkv.cli.rows;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.Month;
import java.time.ZoneId;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The spellings of dates and times. Names of months and days are English.
final class DateCells {
  private static final String PART = "(\\d{1,4}|[a-z]{3,9})(?:st|nd|rd|th)?";
  private static final Pattern FORM =
      Pattern.compile(
          "(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? )?"
              + PART
              + "(?<sign>[-/. ]) ?"
              + PART
              + "[-/., ] ?(\\d{1,4})"
              + "(?:(?:t|,? +)(?<hour>\\d{1,2}):(?<minute>\\d\\d)(?::(?<second>\\d\\d)(?:[.,](?<fraction>\\d{1,9}))?)?"
              + "\\h?(?<half>[ap]m)? ?(?<zone>z|utc|gmt|[-+]\\d\\d(?::?\\d\\d)?)?)?",
          Pattern.CASE_INSENSITIVE);

  /// Years of two digits begin here, as in POSIX.
  private static final int FIRST_SHORT_YEAR = 1969;

  private DateCells() {}

  /// Returns null if the cell is no date in this reading.
  ///
  /// @param dayFirst the reading of `01/02/2026`. Dates with dots always begin with the day or the
  ///   year
  /// @param zone of a time without one
  static @Nullable Instant parse(String cell, boolean dayFirst, ZoneId zone) {
    var parts = FORM.matcher(cell);
    if (!parts.matches()) {
      return null;
    }
    try {
      var date = date(parts, dayFirst);
      var named = parts.group("zone");
      return date == null
          ? null
          : date.atTime(time(parts))
              .atZone(named == null ? zone : ZoneId.of(named.toUpperCase(Locale.ROOT)))
              .toInstant();
    } catch (DateTimeException | NumberFormatException _) {
      return null;
    }
  }

  /// Whether the cell is a date in digits whose year has only two.
  static boolean hasShortYear(String cell) {
    var parts = FORM.matcher(cell);
    return parts.matches()
        && parts.group(1).length() <= 2
        && parts.group(3).length() <= 2
        && parts.group(4).length() == 2;
  }

  private static @Nullable LocalDate date(Matcher parts, boolean dayFirst) {
    var first = parts.group(1);
    var second = parts.group(3);
    var third = parts.group(4);
    boolean dots = parts.group("sign").equals(".");
    boolean named = isName(first) || isName(second);
    if (!named && parts.group("sign").equals(" ")) {
      return null;
    }
    if (first.length() == 4 && !isName(first)) {
      return LocalDate.of(Integer.parseInt(first), month(second), Integer.parseInt(third));
    }
    // 1.2.24 is rather a version.
    if (third.length() % 2 != 0
        || (dots && third.length() == 2 && first.length() + second.length() < 4)) {
      return null;
    }
    int year = Integer.parseInt(third);
    year =
        third.length() == 4 ? year : FIRST_SHORT_YEAR + Math.floorMod(year - FIRST_SHORT_YEAR, 100);
    return (named ? isName(second) : dayFirst || dots)
        ? LocalDate.of(year, month(second), Integer.parseInt(first))
        : LocalDate.of(year, month(first), Integer.parseInt(second));
  }

  private static boolean isName(String part) {
    return Character.isLetter(part.charAt(0));
  }

  private static int month(String part) {
    return isName(part)
        ? Stream.of(Month.values())
            .filter(each -> each.name().startsWith(part.toUpperCase(Locale.ROOT)))
            .mapToInt(Month::getValue)
            .findFirst()
            .orElse(0)
        : Integer.parseInt(part);
  }

  private static LocalTime time(Matcher parts) {
    int hour = number(parts, "hour");
    var half = parts.group("half");
    var fraction = Objects.requireNonNullElse(parts.group("fraction"), "") + "000000000";
    return LocalTime.of(
        half == null ? hour : hour % 12 + (half.equalsIgnoreCase("pm") ? 12 : 0),
        number(parts, "minute"),
        number(parts, "second"),
        Integer.parseInt(fraction.substring(0, 9)));
  }

  private static int number(Matcher parts, String name) {
    return Integer.parseInt(Objects.requireNonNullElse(parts.group(name), "0"));
  }
}
