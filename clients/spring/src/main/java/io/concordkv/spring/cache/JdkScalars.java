package io.concordkv.spring.cache;

import java.net.URL;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Date;
import java.util.Objects;
import java.util.TimeZone;
import java.util.stream.Stream;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

/// The text of numbers, times, arrays of primitives, and other single values of the JDK.
final class JdkScalars {
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
          .disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
          .build();

  private JdkScalars() {}

  /// Returns the public class of a value.
  static Class<?> type(Object value) {
    return Stream.<Class<?>>of(ZoneId.class, Path.class, Charset.class, TimeZone.class)
        .filter(type -> type.isInstance(value))
        .findFirst()
        .orElse(value.getClass());
  }

  /// Refuses a value that its text does not restore.
  @SuppressWarnings("JavaUtilDate") // the application has chosen the class
  static String format(Object value) {
    if (value instanceof URL) {
      return JSON.writeValueAsString(value); // its `equals` would resolve the host
    }
    var text =
        value instanceof Timestamp time
            ? time.toInstant().toString()
            : JSON.writeValueAsString(value instanceof Date date ? date.getTime() : value);
    if (!Objects.deepEquals(value, parse(type(value), text))) {
      throw new IllegalArgumentException("an object of " + value.getClass() + " has no equal copy");
    }
    return text;
  }

  @SuppressWarnings("JavaUtilDate")
  static Object parse(Class<?> type, String text) {
    if (type == Timestamp.class) {
      return Timestamp.from(Instant.parse(text));
    } else if (type == java.sql.Date.class) {
      return new java.sql.Date(Long.parseLong(text));
    } else if (type == Time.class) {
      return new Time(Long.parseLong(text));
    }
    return type == Date.class ? new Date(Long.parseLong(text)) : JSON.readValue(text, type);
  }
}
