package io.concordkv.tls.context;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/// One value of ASN.1 in the distinguished encoding (DER, X.690), with a tag of one byte.
///
/// It covers the usual keys and certificates, so that a start needs no [UnusualEncodings].
final class Der {
  static final int BOOLEAN = 0x01;
  static final int INTEGER = 0x02;
  static final int BIT_STRING = 0x03;
  static final int OCTET_STRING = 0x04;
  static final int NULL = 0x05;
  static final int OID = 0x06;
  static final int UTF8_STRING = 0x0C;
  static final int PRINTABLE_STRING = 0x13;
  static final int IA5_STRING = 0x16;
  static final int UTC_TIME = 0x17;
  static final int GENERALIZED_TIME = 0x18;
  static final int SEQUENCE = 0x30;
  static final int SET = 0x31;

  /// The explicit tag `[0]`. Add the number of another one.
  static final int EXPLICIT = 0xA0;

  private static final int LONG_TAG = 0x1F;
  private static final int MAX_LENGTH_BYTES = 3;
  private static final int MAX_OID_BYTES = 64;

  /// The input is damaged, or has another form than the expected one.
  static final class Mismatch extends Exception {
    private static final long serialVersionUID = 1;
  }

  final int tag;
  private final byte[] content;

  Der(int tag, byte[] content) {
    this.tag = tag;
    this.content = content;
  }

  /// Returns a value that consists of others.
  static Der of(int tag, Der... parts) {
    var content = new ByteArrayOutputStream();
    for (var part : parts) {
      content.writeBytes(part.encoded());
    }
    return new Der(tag, content.toByteArray());
  }

  static Der hex(int tag, String content) {
    return new Der(tag, HexFormat.of().parseHex(content));
  }

  static Der integer(BigInteger value) {
    return new Der(INTEGER, value.toByteArray());
  }

  /// Parses exactly one value, without the values inside it.
  static Der parse(byte[] encoded) throws Mismatch {
    var values = split(encoded);
    expect(values.size() == 1);
    return values.get(0);
  }

  static void expect(boolean holds) throws Mismatch {
    if (!holds) {
      throw new Mismatch();
    }
  }

  private static List<Der> split(byte[] bytes) throws Mismatch {
    var values = new ArrayList<Der>();
    int at = 0;
    while (at < bytes.length) {
      expect(bytes.length - at >= 2 && (bytes[at] & LONG_TAG) != LONG_TAG);
      int tag = bytes[at++] & 0xFF;
      int length = bytes[at++] & 0xFF;
      if (length >= 0x80) {
        int count = length - 0x80;
        expect(count > 0 && count <= Math.min(MAX_LENGTH_BYTES, bytes.length - at));
        length = new BigInteger(1, bytes, at, count).intValue();
        at += count;
      }
      expect(length <= bytes.length - at);
      values.add(new Der(tag, Arrays.copyOfRange(bytes, at, at + length)));
      at += length;
    }
    return values;
  }

  /// Returns the values inside this one, which must have the tag `expected`.
  List<Der> parts(int expected) throws Mismatch {
    return split(content(expected));
  }

  /// Returns the content of this value, which must have the tag `expected`. Do not change it.
  byte[] content(int expected) throws Mismatch {
    expect(tag == expected);
    return content;
  }

  /// Whether this is a well-formed object identifier.
  boolean isOid() {
    boolean numberStarts = true;
    for (byte each : content) {
      if (numberStarts && each == (byte) 0x80) {
        return false;
      }
      numberStarts = each >= 0;
    }
    return tag == OID && numberStarts && content.length > 0 && content.length <= MAX_OID_BYTES;
  }

  byte[] encoded() {
    var out = new ByteArrayOutputStream();
    out.write(tag);
    if (content.length < 0x80) {
      out.write(content.length);
    } else {
      int count = Integer.BYTES - Integer.numberOfLeadingZeros(content.length) / Byte.SIZE;
      out.write(0x80 + count);
      for (int i = count - 1; i >= 0; i--) {
        out.write(content.length >>> (Byte.SIZE * i));
      }
    }
    out.writeBytes(content);
    return out.toByteArray();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Der that && tag == that.tag && Arrays.equals(content, that.content);
  }

  @Override
  public int hashCode() {
    return 31 * tag + Arrays.hashCode(content);
  }
}
