package io.concordkv.base.codec;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// Decodes the output of a [ByteWriter]. Truncated input and impossible lengths are a
/// [CorruptionError]. Check the CRC of data from outside the node before you decode it.
public final class ByteReader {
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private final byte[] array;
  private final int start;
  private final int end;

  /// The index in the array of the next byte to read.
  private int position;

  /// Starts at the first byte. The input is not copied.
  public ByteReader(Bytes bytes) {
    array = bytes.sharedArray();
    start = bytes.sharedOffset();
    position = start;
    end = start + bytes.length();
  }

  /// Reads one byte as 0 to 255.
  public int u8() {
    need(1);
    return array[position++] & 0xFF;
  }

  /// Reads two big-endian bytes as 0 to 65,535.
  public int u16() {
    return u8() << 8 | u8();
  }

  /// Reads four big-endian bytes. The result is negative if the highest bit is set.
  public int u32() {
    need(4);
    int value = (int) INT.get(array, position);
    position += 4;
    return value;
  }

  /// Reads eight big-endian bytes. The result is negative if the highest bit is set.
  public long u64() {
    need(8);
    long value = (long) LONG.get(array, position);
    position += 8;
    return value;
  }

  /// Reads one byte, which must be 0 (false) or 1 (true).
  public boolean flag() {
    int value = u8();
    if (value > 1) {
      throw damaged("a flag is 0 or 1, not " + value);
    }
    return value == 1;
  }

  /// Reads an unsigned LEB128 number of at most 64 bits.
  public long varint() {
    long value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      int next = u8();
      value |= (long) (next & 0x7F) << shift;
      if (next < 0x80) {
        if (shift == 63 && next > 1) {
          break;
        }
        return value;
      }
    }
    throw damaged("a varint has more than 64 bits");
  }

  /// A varint that counts the following bytes or items. It cannot exceed the number of remaining
  /// bytes.
  public int length() {
    long value = varint();
    if (value < 0 || value > remaining()) {
      throw damaged("a length of " + value + " with " + remaining() + " bytes left");
    }
    return (int) value;
  }

  /// The next `length` bytes. They share memory with the input.
  public Bytes raw(int length) {
    need(length);
    var bytes = Bytes.wrap(array, position, length);
    position += length;
    return bytes;
  }

  /// Reads a varint length and that many bytes, which share memory with the input.
  public Bytes bytes() {
    return raw(length());
  }

  /// Decodes the result of [#bytes()] as UTF-8.
  public String text() {
    var bytes = bytes();
    return bytes.isEmpty() ? "" : bytes.toUtf8();
  }

  /// Reads a varint count, then each item with `read`. An item must occupy at least one byte.
  public <T> List<T> list(Function<ByteReader, T> read) {
    int count = length();
    var items = new ArrayList<T>(count);
    for (int i = 0; i < count; i++) {
      items.add(read.apply(this));
    }
    return items;
  }

  /// All remaining bytes.
  public Bytes rest() {
    return raw(remaining());
  }

  /// The number of unread bytes.
  public int remaining() {
    return end - position;
  }

  /// The number of bytes read so far.
  public int position() {
    return position - start;
  }

  /// Fails if bytes remain: trailing bytes mean that writer and reader disagree.
  public void end() {
    if (position != end) {
      throw damaged(remaining() + " bytes too many");
    }
  }

  private void need(int count) {
    if (count < 0 || end - position < count) {
      throw damaged("needs " + count + " bytes, has " + remaining());
    }
  }

  private CorruptionError damaged(String why) {
    return new CorruptionError("damaged record at byte " + position() + ": " + why);
  }
}
