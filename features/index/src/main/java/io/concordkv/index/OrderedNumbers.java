package io.concordkv.index;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.IndexField;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.util.regex.Pattern;
import org.apache.lucene.util.NumericUtils;
import org.jspecify.annotations.Nullable;

/// Numbers and times as `long`s with the same order, and their text. A time is its milliseconds
/// since 1970. No value is the smallest or the largest `long`.
///
/// From 2^53, a double cannot tell neighbouring integers apart. Such a large number also has an
/// [#exact] form.
final class OrderedNumbers {
  private static final Pattern NUMBER =
      Pattern.compile("[-+]?(\\d++\\.?\\d*+|\\.\\d++)([eE][-+]?\\d++)?");
  private static final int MAX_CHARS = 400;

  /// The largest number that is not large.
  static final double MAX_SMALL = 0x1p53 - 1;

  static final int EXACT_BYTES = Long.BYTES + Short.BYTES;
  private static final double MAX_EXACT = 0x1p64;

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

  static boolean isLarge(double number) {
    return Math.abs(number) > MAX_SMALL;
  }

  /// A `BigDecimal` for a large integer of up to 64 bits, otherwise a `Double`. Returns null if the
  /// text is no number.
  static @Nullable Number parse(String given) {
    var text = given.strip();
    double number =
        text.length() <= MAX_CHARS && NUMBER.matcher(text).matches()
            ? Double.parseDouble(text)
            : Double.NaN;
    if (isLarge(number) && Math.abs(number) <= MAX_EXACT) {
      return new BigDecimal(text).setScale(0, RoundingMode.HALF_EVEN);
    }
    return Double.isFinite(number) ? Double.valueOf(number) : null;
  }

  /// The nearest double as in [OrderedBytes], and the distance from it. These bytes have the order
  /// of the numbers.
  static byte[] exact(Number number) {
    double near = number.doubleValue();
    int rest =
        number instanceof BigDecimal digits ? digits.subtract(new BigDecimal(near)).intValue() : 0;
    return ByteBuffer.allocate(EXACT_BYTES)
        .putLong(of(near) ^ Long.MIN_VALUE)
        .putShort((short) (rest ^ Short.MIN_VALUE))
        .array();
  }

  /// Reverses [#exact] for a large number.
  static BigDecimal ofExact(ByteString bytes) {
    double near = OrderedBytes.fraction(bytes);
    int rest = bytes.substring(Long.BYTES).asReadOnlyByteBuffer().getShort() ^ Short.MIN_VALUE;
    return Math.abs(near) > MAX_EXACT
        ? BigDecimal.valueOf(near)
        : new BigDecimal(near).add(BigDecimal.valueOf(rest));
  }

  static String text(Number number) {
    return number instanceof BigDecimal digits && Math.abs(number.doubleValue()) <= MAX_EXACT
        ? digits.stripTrailingZeros().toPlainString()
        : text(number.doubleValue());
  }

  /// The shortest text of a number, without an exponent if it is of usual size.
  static String text(double number) {
    double size = Math.abs(number);
    return size == 0 || (size > 1e-9 && size < 1e21)
        ? BigDecimal.valueOf(number).stripTrailingZeros().toPlainString()
        : Double.toString(number);
  }
}
