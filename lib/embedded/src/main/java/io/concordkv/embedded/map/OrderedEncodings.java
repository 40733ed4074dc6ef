package io.concordkv.embedded.map;

import io.concordkv.base.Bytes;
import java.nio.ByteBuffer;

/// The encodings of the built-in codecs. Their bytes sort as their values do.
final class OrderedEncodings {
  private OrderedEncodings() {}

  /// Java would encode an unpaired surrogate as `?`, and so merge different keys.
  static Bytes text(String text) {
    for (int at = 0; at < text.length(); ) {
      int point = text.codePointAt(at);
      if (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE) {
        throw new IllegalArgumentException("the string has an unpaired surrogate at index " + at);
      }
      at += Character.charCount(point);
    }
    return Bytes.of(text);
  }

  /// Java would replace malformed bytes, and so hide a wrong codec.
  static String toText(Bytes bytes) {
    var text = bytes.toUtf8();
    if (text.indexOf('\uFFFD') >= 0 && !Bytes.of(text).equals(bytes)) {
      throw new IllegalArgumentException("the stored bytes are not UTF-8: check the codec");
    }
    return text;
  }

  static Bytes ofInt(int number) {
    return Bytes.wrap(
        ByteBuffer.allocate(Integer.BYTES).putInt(number ^ Integer.MIN_VALUE).array());
  }

  static int toInt(Bytes bytes) {
    return sized(bytes, Integer.BYTES).getInt() ^ Integer.MIN_VALUE;
  }

  static Bytes ofLong(long number) {
    return Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(number ^ Long.MIN_VALUE).array());
  }

  static long toLong(Bytes bytes) {
    return sized(bytes, Long.BYTES).getLong() ^ Long.MIN_VALUE;
  }

  static Bytes ofDouble(double number) {
    return ofLong(reverseNegative(Double.doubleToLongBits(number)));
  }

  static double toDouble(Bytes bytes) {
    return Double.longBitsToDouble(reverseNegative(toLong(bytes)));
  }

  /// The bits of negative doubles grow with their magnitude.
  private static long reverseNegative(long bits) {
    return bits < 0 ? bits ^ Long.MAX_VALUE : bits;
  }

  private static ByteBuffer sized(Bytes bytes, int length) {
    if (bytes.length() != length) {
      throw new IllegalArgumentException(
          "expected a number of %d bytes, but found %d bytes: use the codec that wrote them"
              .formatted(length, bytes.length()));
    }
    return bytes.toByteBuffer();
  }
}
