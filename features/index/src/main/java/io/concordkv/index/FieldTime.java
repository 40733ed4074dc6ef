package io.concordkv.index;

import io.concordkv.base.text.ZoneNames;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A time in a value or in a condition.
///
/// @param millis since 1970; for a local time, as if it were in UTC
/// @param local whether it has no offset, so that the zone of a query applies
record FieldTime(long millis, boolean local) {
  /// Shorter numbers are probably seconds, and `202603011000` is probably a date.
  private static final Pattern MILLIS =
      Pattern.compile(
          "0|(?!(19|20)\\d\\d(0[1-9]|1[0-2])(0[1-9]|[12]\\d|3[01])([01]\\d|2[0-3])([0-5]\\d){1,2}$)-?[1-9]\\d{10,14}");

  private static final Pattern TIME =
      Pattern.compile(
          "(\\d{4})(?:-(\\d\\d)(?:-(\\d\\d)(?:[T ]([\\d:.]{1,40}) ?(Z|[-+][\\d:]{1,9})?)?)?)?",
          Pattern.CASE_INSENSITIVE);

  /// Returns the time of a number, or null if it is not clearly one of milliseconds.
  static @Nullable FieldTime ofMillis(String digits) {
    return MILLIS.matcher(digits).matches() ? new FieldTime(Long.parseLong(digits), false) : null;
  }

  /// Returns the time of a text, or null if it is no time.
  static @Nullable FieldTime parse(String text) {
    var parts = TIME.matcher(text.strip());
    if (!parts.matches()) {
      return ofMillis(text.strip());
    }
    try {
      var instant =
          LocalDate.of(
                  Integer.parseInt(parts.group(1)),
                  Integer.parseInt(Objects.requireNonNullElse(parts.group(2), "1")),
                  Integer.parseInt(Objects.requireNonNullElse(parts.group(3), "1")))
              .atTime(parts.group(4) == null ? LocalTime.MIDNIGHT : LocalTime.parse(parts.group(4)))
              .toInstant(
                  ZoneOffset.of(
                      Objects.requireNonNullElse(parts.group(5), "Z").toUpperCase(Locale.ROOT)));
      return new FieldTime(instant.toEpochMilli(), parts.group(5) == null);
    } catch (DateTimeException _) {
      return null;
    }
  }

  /// @param name the name of the zone, or empty for UTC
  static ZoneId zone(String name) {
    return ZoneNames.find(name)
        .orElseThrow(() ->
            IndexSchema.badQuery(
                IndexSchema.quoted(name) + " is not a time zone: write Europe/Paris or +02:00"));
  }

  /// The milliseconds of the same time in `zone`, as a local time or as an instant.
  long millisIn(ZoneId zone, boolean asLocal) {
    if (local == asLocal) {
      return millis;
    }
    return Instant.ofEpochMilli(millis)
        .atZone(local ? ZoneOffset.UTC : zone)
        .withZoneSameLocal(local ? zone : ZoneOffset.UTC)
        .toInstant()
        .toEpochMilli();
  }

  static String text(long millis, ZoneId zone) {
    var instant = Instant.ofEpochMilli(millis);
    return zone.equals(ZoneOffset.UTC)
        ? instant.toString()
        : DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(instant.atZone(zone));
  }
}
