package io.concordkv.cli.rows;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A cell in the form of a date, perhaps with a time. Names of months and days are English.
final class DateCells {
  private static final Pattern FORM =
      Pattern.compile(
          "(?:(?:mon|tues?|wed(?:nes)?|thu(?:rs?)?|fri|sat(?:ur)?|sun)(?:day)?,? )?"
              + "(?<a>\\d{1,4}|[a-z]{3,9})(?:st|nd|rd|th)?(?<sign>[-/. ]) ?"
              + "(?<b>\\d{1,2}|[a-z]{3,9})(?:st|nd|rd|th)?(?<next>[-/., ]) ?(?<c>\\d{1,4})"
              + "(?:(?:t|,? +)(?<hour>\\d{1,2}):(?<minute>\\d\\d)(?::(?<second>\\d\\d)(?:[.,](?<fraction>\\d{1,9}))?)?"
              + "\\h?(?<half>[ap]m)? ?(?:(?<utc>z|utc|gmt)|(?<offset>[-+]\\d\\d(?::?\\d\\d)?))?)?",
          Pattern.CASE_INSENSITIVE);

  /// Chinese, Japanese and Korean dates. The half of the day stands before the time.
  private static final Pattern EAST_ASIAN =
      Pattern.compile(
          "(\\d{4}) ?[年년/-] ?(\\d\\d?) ?[月월/-] ?(\\d\\d?+)(?: ?[日号일])?(?:,? ?(?:星期|周)[一二三四五六日天])?"
              + "(?: *(?:(?<am>上午|午前|오전)|(?<pm>下午|午後|오후))? ?(?<hour>\\d\\d?)[:时時点](?<minute>\\d\\d?)(?:[:分](?<second>\\d\\d?)秒?|分)?)?");

  /// `10:00-12:00` is a time with an offset, or two hours.
  private static final Pattern PERIOD =
      Pattern.compile("(?i) \\d+:\\d\\d(\\h?[ap]m)?( ?-\\d\\d(:\\d\\d)?|-\\d{4})$");

  /// The offsets of all time zones lie between these.
  private static final ZoneOffset LEAST_OFFSET = ZoneOffset.ofHours(-12);

  private static final ZoneOffset GREATEST_OFFSET = ZoneOffset.ofHours(14);

  /// Years of two digits begin here, as in POSIX.
  private static final int FIRST_SHORT_YEAR = 1969;

  /// From here on, Excel puts a year of two digits into the century before.
  private static final int FIRST_DISPUTED_YEAR = 2030;

  private final Matcher parts;
  private final String first;
  private final String second;
  private final String third;

  /// The earliest year that two digits can mean, or null if the user has not chosen one.
  private final @Nullable Integer firstYear;

  private DateCells(Matcher parts, @Nullable Integer firstYear) {
    this.firstYear = firstYear;
    this.parts = parts;
    first = parts.group("a");
    second = parts.group("b");
    third = parts.group("c");
  }

  /// Returns null if the cell has another form.
  static @Nullable DateCells of(String cell, @Nullable Integer firstYear) {
    int digits = NumberCells.digits(cell);
    if (digits < 2 || digits == cell.length()) {
      return null;
    }
    var parts = FORM.matcher(cell);
    if (!parts.matches()) {
      var asian = EAST_ASIAN.matcher(cell);
      if (!asian.matches() || !parts.reset(western(asian)).matches()) {
        return null;
      }
    }
    var date = new DateCells(parts, firstYear);
    return date.isWellFormed() ? date : null;
  }

  private static String western(Matcher asian) {
    var date = asian.group(1) + "/" + asian.group(2) + "/" + asian.group(3);
    var half = asian.group("am") != null ? "am" : asian.group("pm") != null ? "pm" : "";
    return asian.group("hour") == null
        ? date
        : String.format(
            Locale.ROOT,
            "%s %s:%02d:%02d%s",
            date,
            asian.group("hour"),
            number(asian, "minute"),
            number(asian, "second"),
            half);
  }

  private boolean isWellFormed() {
    var sign = parts.group("sign");
    if (!hasName() && (sign.equals(" ") || !sign.equals(parts.group("next")))) {
      return false;
    } else if (beginsWithYear()) {
      return third.length() <= 2;
    }
    // 1.2.24 is rather a version.
    return (isName(first) || first.length() <= 2)
        && (third.length() == 4
            || (third.length() == 2 && (!hasDots() || first.length() + second.length() >= 4)));
  }

  /// Such dates usually have the day before the month.
  boolean hasDots() {
    return separator().equals(".");
  }

  String separator() {
    return parts.group("sign");
  }

  boolean hasTime() {
    return parts.group("hour") != null;
  }

  boolean beginsWithYear() {
    return first.length() == 4 && !isName(first);
  }

  /// Whether versions or identifiers look the same: `2024.1.2`, `6.1.7601`, `4711-1-2`.
  boolean isDoubtful() {
    return !hasTime()
        && !hasName()
        && ((beginsWithYear() && hasDots()) || year() < 1800 || year() > 2099);
  }

  /// Whether the offset may be the end of a period, or is that of no time zone. Call it only for a
  /// cell that has a reading.
  boolean mayBePeriod() {
    var offset = offset();
    return offset != null
        && (offset.getTotalSeconds() < LEAST_OFFSET.getTotalSeconds()
            || offset.getTotalSeconds() > GREATEST_OFFSET.getTotalSeconds()
            || PERIOD.matcher(parts.group()).find());
  }

  /// Whether the offset, read as a time of day, is after the time of the cell.
  boolean hasLaterOffset() {
    var offset = offset();
    var local = local(true) == null ? local(false) : local(true);
    return offset != null
        && local != null
        && -offset.getTotalSeconds() > local.toLocalTime().toSecondOfDay();
  }

  /// Whether POSIX and Excel put a year of two digits into different centuries.
  boolean hasUnclearCentury() {
    return hasShortYear() && firstYear == null && year() >= FIRST_DISPUTED_YEAR;
  }

  /// Whether a cell with a year of two digits could also start with its year, or be a version.
  boolean hasUnclearYearPosition() {
    if (!hasShortYear() || hasName()) {
      return false;
    } else if (hasDots()) {
      return !hasTime();
    }
    return first.length() == 2 && Integer.parseInt(second) <= 12 && Integer.parseInt(third) <= 31;
  }

  boolean hasShortYear() {
    return !beginsWithYear() && third.length() == 2;
  }

  /// Returns the date and time of the cell, or null if they do not exist in this reading.
  ///
  /// @param dayFirst the reading of `01/02/2026`
  @Nullable LocalDateTime local(boolean dayFirst) {
    boolean monthSecond = beginsWithYear() || (hasName() ? isName(second) : dayFirst);
    var day = beginsWithYear() ? third : monthSecond ? first : second;
    try {
      var _ = offset();
      return LocalDate.of(year(), month(monthSecond ? second : first), Integer.parseInt(day))
          .atTime(time());
    } catch (DateTimeException | NumberFormatException _) {
      return null;
    }
  }

  /// Returns the offset from UTC, or null if the cell names none.
  @Nullable ZoneOffset offset() {
    var offset = parts.group("utc") == null ? parts.group("offset") : "Z";
    return offset == null ? null : ZoneOffset.of(offset);
  }

  /// @param zone of a time without an offset
  Instant instant(LocalDateTime local, ZoneId zone) {
    return local.atZone(Objects.requireNonNullElse(offset(), zone)).toInstant();
  }

  /// Writes a reading in ISO 8601, with the fraction and the offset of the cell.
  String iso(LocalDateTime local) {
    if (!hasTime()) {
      return local.toLocalDate().toString();
    }
    var fraction = parts.group("fraction");
    var offset = parts.group("offset");
    return DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(local.withNano(0))
        + (fraction == null ? "" : "." + fraction)
        + (offset != null && offset.contains(":") ? offset : Objects.toString(offset(), ""));
  }

  private int year() {
    var digits = beginsWithYear() ? first : third;
    int year = Integer.parseInt(digits);
    int earliest = Objects.requireNonNullElse(firstYear, FIRST_SHORT_YEAR);
    return digits.length() == 4 ? year : earliest + Math.floorMod(year - earliest, 100);
  }

  private boolean hasName() {
    return isName(first) || isName(second);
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

  private LocalTime time() {
    int hour = number(parts, "hour");
    var half = parts.group("half");
    if ("am".equalsIgnoreCase(half) && hour > 12) {
      throw new DateTimeException("no hour of the morning");
    }
    var fraction = Objects.requireNonNullElse(parts.group("fraction"), "") + "000000000";
    return LocalTime.of(
        half == null || hour > 12 ? hour : hour % 12 + (half.equalsIgnoreCase("pm") ? 12 : 0),
        number(parts, "minute"),
        number(parts, "second"),
        Integer.parseInt(fraction.substring(0, 9)));
  }

  private static int number(Matcher parts, String name) {
    return Integer.parseInt(Objects.requireNonNullElse(parts.group(name), "0"));
  }
}
