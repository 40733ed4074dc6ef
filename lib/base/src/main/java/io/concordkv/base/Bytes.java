package io.concordkv.base;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// An immutable sequence of bytes, ordered as unsigned bytes. It is the type of all keys and
/// values.
///
/// A `Bytes` may be a slice of a larger array, so slicing copies nothing. [#wrap(byte[])] takes
/// ownership: the caller must not modify the array afterwards.
public final class Bytes implements Comparable<Bytes> {
  public static final Bytes EMPTY = new Bytes(new byte[0], 0, 0);

  private final byte[] array;
  private final int offset;
  private final int length;

  private Bytes(byte[] array, int offset, int length) {
    this.array = array;
    this.offset = offset;
    this.length = length;
  }

  /// Takes ownership of `array`.
  public static Bytes wrap(byte[] array) {
    return array.length == 0 ? EMPTY : new Bytes(array, 0, array.length);
  }

  /// Takes ownership of the `length` bytes of `array` from `offset` on.
  public static Bytes wrap(byte[] array, int offset, int length) {
    Objects.checkFromIndexSize(offset, length, array.length);
    return length == 0 ? EMPTY : new Bytes(array, offset, length);
  }

  /// Copies `array`, so the caller may reuse it.
  public static Bytes copyOf(byte[] array) {
    return wrap(array.clone());
  }

  /// Copies the remaining bytes of `buffer`. Its position does not change.
  public static Bytes copyOf(ByteBuffer buffer) {
    var copy = new byte[buffer.remaining()];
    buffer.get(buffer.position(), copy);
    return wrap(copy);
  }

  /// The UTF-8 encoding of `text`.
  public static Bytes of(String text) {
    return wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  /// The number of bytes.
  public int length() {
    return length;
  }

  /// Whether the length is 0.
  public boolean isEmpty() {
    return length == 0;
  }

  /// Returns the byte at a zero-based index.
  ///
  /// @throws IndexOutOfBoundsException if the index is negative or not below the length
  public byte at(int index) {
    Objects.checkIndex(index, length);
    return array[offset + index];
  }

  /// The bytes from `from` (inclusive) to `to` (exclusive). They share memory with this object.
  public Bytes slice(int from, int to) {
    Objects.checkFromToIndex(from, to, length);
    return from == to ? EMPTY : new Bytes(array, offset + from, to - from);
  }

  /// The bytes from `from` (inclusive) to the end. They share memory with this object.
  public Bytes slice(int from) {
    return slice(from, length);
  }

  /// Returns a copy of these bytes followed by `tail`.
  public Bytes plus(Bytes tail) {
    var joined = Arrays.copyOfRange(array, offset, offset + length + tail.length);
    System.arraycopy(tail.array, tail.offset, joined, length, tail.length);
    return wrap(joined);
  }

  /// The smallest key above all keys with this prefix. Null if there is none, because the prefix is
  /// empty or all 0xFF.
  public @Nullable Bytes prefixEnd() {
    for (int last = length - 1; last >= 0; last--) {
      if (at(last) != (byte) 0xFF) {
        var end = Arrays.copyOfRange(array, offset, offset + last + 1);
        end[last]++;
        return wrap(end);
      }
    }
    return null;
  }

  /// The smallest key above this one: the same bytes followed by a zero byte.
  public Bytes successor() {
    return wrap(Arrays.copyOf(toArray(), length + 1));
  }

  /// Whether the first bytes equal `prefix`. Always true for an empty prefix.
  public boolean startsWith(Bytes prefix) {
    return length >= prefix.length
        && Arrays.equals(
            array,
            offset,
            offset + prefix.length,
            prefix.array,
            prefix.offset,
            prefix.offset + prefix.length);
  }

  /// This object, or a copy if it is a small slice of a large array. Call it before you keep a
  /// slice for long, so that the slice does not retain the whole array.
  public Bytes detached() {
    return array.length > 2 * length + 64 ? wrap(toArray()) : this;
  }

  /// Returns a copy, which the caller may modify.
  public byte[] toArray() {
    return Arrays.copyOfRange(array, offset, offset + length);
  }

  /// Copies all bytes into `target`, starting at `targetOffset`.
  ///
  /// @throws IndexOutOfBoundsException if they do not fit
  public void copyTo(byte[] target, int targetOffset) {
    System.arraycopy(array, offset, target, targetOffset, length);
  }

  /// Copies all bytes into `target` and advances its position.
  ///
  /// @throws java.nio.BufferOverflowException if they do not fit
  public void copyTo(ByteBuffer target) {
    target.put(array, offset, length);
  }

  /// A read-only view without a copy.
  public ByteBuffer toByteBuffer() {
    return ByteBuffer.wrap(array, offset, length).slice().asReadOnlyBuffer();
  }

  /// The array that contains the bytes, for codecs that must not copy. Never modify it.
  public byte[] sharedArray() {
    return array;
  }

  /// The index of the first byte in [#sharedArray()].
  public int sharedOffset() {
    return offset;
  }

  /// Decodes the bytes as UTF-8. Malformed input becomes U+FFFD.
  public String toUtf8() {
    return new String(array, offset, length, StandardCharsets.UTF_8);
  }

  @Override
  public int compareTo(Bytes other) {
    return Arrays.compareUnsigned(
        array, offset, offset + length, other.array, other.offset, other.offset + other.length);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Bytes that
        && Arrays.equals(
            array, offset, offset + length, that.array, that.offset, that.offset + that.length);
  }

  @Override
  public int hashCode() {
    int hash = 1;
    for (int i = offset; i < offset + length; i++) {
      hash = 31 * hash + array[i];
    }
    return hash;
  }

  /// Printable UTF-8 text unchanged, anything else in hex.
  @Override
  public String toString() {
    var text = toUtf8();
    return text.codePoints().allMatch(Bytes::isPrintable)
        ? text
        : "0x" + HexFormat.of().formatHex(array, offset, offset + length);
  }

  private static boolean isPrintable(int point) {
    return switch (Character.getType(point)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR,
          Character.PRIVATE_USE,
          Character.UNASSIGNED ->
          false;
      default -> point != 0xFFFD; // the decoder's replacement for invalid bytes
    };
  }
}
