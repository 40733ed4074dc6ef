package io.concordkv.index;

import io.concordkv.proto.v1.IndexField;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.lucene.util.NumericUtils;
import org.jspecify.annotations.Nullable;

/// Numbers and times as `long`s with the same order, and their text. A time is its milliseconds
/// since 1970. No value is the smallest or the largest `long`.
final class OrderedNumbers {
  private static final Pattern NUMBER =
      Pattern.compile("[-+]?(\\d++\\.?\\d*+|\\.\\d++)([eE][-+]?\\d++)?");
  private static final Pattern MILLIS = Pattern.compile("-?\\d{1,15}");
  private static final Pattern TIME =
      Pattern.compile(
          "(\\d{4})(?:-(\\d\\d)(?:-(\\d\\d)(?:[T ]([\\d:.]++) ?(Z|[-+][\\d:]++)?)?)?)?");
  private static final int MAX_CHARS = 400;

  private OrderedNumbers() {}

  static long of(double number) {
    // The sum turns -0 into 0.
    return NumericUtils.doubleToSortableLong(number + 0.0);
  }

  static double value(IndexSchema.Column column, long ordered) {
    return column.is(IndexField.Type.TIME)
        ? (double) ordered
        : NumericUtils.sortableLongToDouble(ordered);
  }

  /// Null: the text is no value of the column.
  static @Nullable Long parse(IndexSchema.Column column, String given) {
    var text = given.strip();
    if (text.length() > MAX_CHARS) {
      return null;
    }
    if (column.is(IndexField.Type.TIME)) {
      return time(text);
    }
    double number = NUMBER.matcher(text).matches() ? Double.parseDouble(text) : Double.NaN;
    return Double.isFinite(number) ? of(number) : null;
  }

  static @Nullable Long millis(String digits) {
    return MILLIS.matcher(digits).matches() ? Long.valueOf(digits) : null;
  }

  private static @Nullable Long time(String text) {
    var parts = TIME.matcher(text.toUpperCase(Locale.ROOT));
    if (!parts.matches()) {
      return millis(text);
    }
    try {
      return LocalDate.of(
              Integer.parseInt(parts.group(1)),
              Integer.parseInt(Objects.requireNonNullElse(parts.group(2), "1")),
              Integer.parseInt(Objects.requireNonNullElse(parts.group(3), "1")))
          .atTime(parts.group(4) == null ? LocalTime.MIDNIGHT : LocalTime.parse(parts.group(4)))
          .toInstant(ZoneOffset.of(Objects.requireNonNullElse(parts.group(5), "Z")))
          .toEpochMilli();
    } catch (DateTimeException _) {
      return null;
    }
  }

  static String text(IndexSchema.Column column, long ordered) {
    return column.is(IndexField.Type.TIME)
        ? Instant.ofEpochMilli(ordered).toString()
        : text(value(column, ordered));
  }

  /// The shortest text of a number, without an exponent if it is of usual size.
  static String text(double number) {
    double size = Math.abs(number);
    return size == 0 || (size > 1e-9 && size < 1e21)
        ? BigDecimal.valueOf(number).stripTrailingZeros().toPlainString()
        : Double.toString(number);
  }
}
