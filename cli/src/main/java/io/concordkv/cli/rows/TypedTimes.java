package io.concordkv.cli.rows;

import io.concordkv.base.text.Periods;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Points in time as users type them, or paste them from `date` and from logs.
public final class TypedTimes {
  private static final Pattern EPOCH = Pattern.compile("@?(\\d{9,13}(?:\\.\\d+)?)");
  private static final Pattern PAST = Pattern.compile("(?i)(?:now ?)?-(.*)|(.*)ago");

  /// `date` and `git` print the year behind the time.
  private static final Pattern LATE_YEAR =
      Pattern.compile("^([A-Z]{3} \\w+ \\w+)( \\d+:.*)( \\d{4})\\b");

  /// Go prints the name of the zone behind its offset.
  private static final Pattern ZONED =
      Pattern.compile(
          "(.*?\\d:[\\d:.,]++(?: ?[AP]M\\b)?+) ?(?:([-+] ?[\\d:]+)(?: [-+\\w]+)?|([A-Z]+))");

  /// Seconds reach it in the year 5138, milliseconds in 1973.
  private static final long FIRST_MILLIS = 100_000_000_000L;

  private TypedTimes() {}

  /// Reads `now`, `-7d`, `now-7d`, `1 minute ago`, a time with its zone, or a number for
  /// [#sinceEpoch]. Returns milliseconds since 1970, or null if the text is none of these.
  ///
  /// @param now its zone decides among zones with the same name
  /// @throws IllegalArgumentException with advice, for a bad period or zone
  public static @Nullable Long parse(String typed, ZonedDateTime now) {
    var text = typed.replaceAll("[\\s\\h\"']+", " ").strip();
    var past = PAST.matcher(text.equalsIgnoreCase("now") ? "-0" : text);
    if (past.matches()) {
      var period = Periods.parse(past.group(past.group(1) == null ? 2 : 1));
      return now.toInstant().toEpochMilli() - period.toMillis();
    }
    var zoned =
        ZONED.matcher(LATE_YEAR.matcher(text.toUpperCase(Locale.ROOT)).replaceFirst("$1$3$2"));
    var asUtc = zoned.matches() ? new RowOptions().time(zoned.group(1)) : null;
    if (asUtc == null) {
      return sinceEpoch(text);
    }
    var local = LocalDateTime.ofInstant(asUtc, ZoneOffset.UTC);
    var offset =
        zoned.group(2) == null
            ? offset(zoned.group(3), local.atZone(now.getZone()))
            : zoned.group(2).replace(" ", "");
    try {
      return local.toInstant(ZoneOffset.of(offset)).toEpochMilli();
    } catch (DateTimeException _) {
      return null;
    }
  }

  /// Reads seconds or milliseconds since 1970, as milliseconds. Returns null if the text is
  /// neither.
  public static @Nullable Long sinceEpoch(String text) {
    var epoch = EPOCH.matcher(text);
    if (!epoch.matches()) {
      return null;
    }
    var number = new BigDecimal(epoch.group(1));
    return number.movePointRight(number.longValue() < FIRST_MILLIS ? 3 : 0).longValue();
  }

  /// The offset for a name of the tz database. Several zones have the names `CST`, `IST` and `PST`,
  /// so these count only as the zone of this machine.
  private static String offset(String name, ZonedDateTime here) {
    return switch (name) {
      case "Z", "UTC", "GMT", "WET" -> "+00";
      case "BST", "CET", "WAT", "WEST" -> "+01";
      case "CAT", "CEST", "EET", "SAST" -> "+02";
      case "EAT", "EEST", "IDT", "MSK" -> "+03";
      case "PKT" -> "+05";
      case "WIB" -> "+07";
      case "AWST", "HKT", "WITA" -> "+08";
      case "JST", "KST", "WIT" -> "+09";
      case "ACST" -> "+0930";
      case "AEST" -> "+10";
      case "ACDT" -> "+1030";
      case "AEDT" -> "+11";
      case "NZST" -> "+12";
      case "NZDT" -> "+13";
      case "ADT" -> "-03";
      case "AST", "EDT" -> "-04";
      case "EST" -> "-05";
      case "MDT" -> "-06";
      case "MST", "PDT" -> "-07";
      case "AKDT" -> "-08";
      case "AKST" -> "-09";
      case "HST" -> "-10";
      default ->
          Stream.of(here, here.withLaterOffsetAtOverlap())
              .filter(each -> DateTimeFormatter.ofPattern("z", Locale.US).format(each).equals(name))
              .map(each -> each.getOffset().getId())
              .findFirst()
              .orElseThrow(() ->
                  new IllegalArgumentException(
                      "the zone "
                          + name
                          + " is ambiguous or unknown. Write its offset, such as +08:00"));
    };
  }
}
