package io.concordkv.base.codec;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;

/// Encodes values into bytes. Integers are big-endian; lengths and counts are varints (LEB128, at
/// most ten bytes). [ByteReader] decodes the result.
public final class ByteWriter {
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  /// The buffer, which doubles when it is full.
  private byte[] array;

  /// The number of written bytes.
  private int size;

  /// Starts with a 64-byte buffer, which grows as needed.
  public ByteWriter() {
    this(64);
  }

  /// Starts with a buffer of `capacity` bytes, which grows as needed.
  public ByteWriter(int capacity) {
    array = new byte[capacity];
  }

  /// Appends the lowest 8 bits.
  public ByteWriter u8(int value) {
    reserve(1);
    array[size++] = (byte) value;
    return this;
  }

  /// Appends the lowest 16 bits, big-endian.
  public ByteWriter u16(int value) {
    return u8(value >>> 8).u8(value);
  }

  /// Appends four bytes, big-endian.
  public ByteWriter u32(int value) {
    reserve(4);
    INT.set(array, size, value);
    size += 4;
    return this;
  }

  /// Appends eight bytes, big-endian.
  public ByteWriter u64(long value) {
    reserve(8);
    LONG.set(array, size, value);
    size += 8;
    return this;
  }

  /// Appends one byte: 1 for true, 0 for false.
  public ByteWriter flag(boolean value) {
    return u8(value ? 1 : 0);
  }

  /// Encodes small numbers in few bytes. A negative number takes ten.
  public ByteWriter varint(long value) {
    reserve(10);
    while ((value & ~0x7FL) != 0) {
      array[size++] = (byte) (value | 0x80);
      value >>>= 7;
    }
    array[size++] = (byte) value;
    return this;
  }

  /// Appends the bytes without a length.
  public ByteWriter raw(Bytes bytes) {
    reserve(bytes.length());
    bytes.copyTo(array, size);
    size += bytes.length();
    return this;
  }

  /// Appends a varint length, then the bytes.
  public ByteWriter bytes(Bytes bytes) {
    return varint(bytes.length()).raw(bytes);
  }

  /// Appends a varint length in bytes, then the UTF-8 encoding.
  public ByteWriter text(String text) {
    return bytes(Bytes.wrap(text.getBytes(StandardCharsets.UTF_8)));
  }

  /// Appends a varint count, then each item with `write`.
  public <T> ByteWriter list(List<T> items, BiConsumer<ByteWriter, T> write) {
    varint(items.size());
    for (var item : items) {
      write.accept(this, item);
    }
    return this;
  }

  /// The number of bytes written so far.
  public int size() {
    return size;
  }

  /// Overwrites four earlier bytes, for a length or checksum that is only known at the end.
  public void patchU32(int position, int value) {
    Check.that(position >= 0 && position + 4 <= size, "a patch lies within the written bytes");
    INT.set(array, position, value);
  }

  /// The CRC32C of all bytes from `from` on.
  public int crc(int from) {
    return Crc32c.of(array, from, size - from);
  }

  /// A copy of all bytes so far. The writer can be used further and does not change the copy.
  public Bytes toBytes() {
    return Bytes.wrap(Arrays.copyOf(array, size));
  }

  /// All bytes, without a copy. The writer must not be used while the result is.
  public Bytes finish() {
    return Bytes.wrap(array, 0, size);
  }

  /// Removes all bytes and keeps the buffer. It invalidates a result of [#finish()].
  public void clear() {
    size = 0;
  }

  private void reserve(int more) {
    if (array.length - size < more) {
      array = Arrays.copyOf(array, Math.max(array.length * 2, size + more));
    }
  }
}
