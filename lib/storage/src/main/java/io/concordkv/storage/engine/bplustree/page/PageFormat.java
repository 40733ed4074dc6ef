package io.concordkv.storage.engine.bplustree.page;

import io.concordkv.base.CorruptionError;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/// Constants and codecs of the file format; see `docs/formats/bplustree.md`.
///
/// The *place* of a page is its first unit, with the number of its units in the low 24 bits.
public final class PageFormat {
  public static final int LEAF = 1;
  public static final int BRANCH = 2;
  public static final int LARGE = 3;
  public static final int SPACE = 4;

  /// The kind of a reference to a page outside a known tree level.
  public static final int ON_ANY_LEVEL = -1;

  public static final int OF_A_VALUE = -2;
  public static final int OF_UNITS = -3;

  public static final int HEADER_BYTES = 28;
  public static final int TYPE_AT = 4;
  static final int LEVEL_AT = 5;
  public static final int GENERATION_AT = 8;
  public static final int LENGTH_AT = 16;
  public static final int COUNT_AT = 20;
  static final int PREFIX_AT = 24;

  /// The maximum length of a page: that of the largest value.
  public static final int MAX_BYTES = HEADER_BYTES + PairLimits.MAX_VALUE_BYTES;

  /// The length of a key's head: the bytes behind the common prefix of the page.
  static final int HEAD_BYTES = 8;

  /// The head of a key and the offset of its cell.
  static final int ENTRY_BYTES = HEAD_BYTES + 4;

  /// A place and a generation.
  static final int REFERENCE_BYTES = 16;

  public static final long NOWHERE = 0;

  public static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
  public static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

  private static final int MAX_VARINT_BYTES = 5;
  private static final int UNITS_BITS = 24;
  private static final String SUFFIX = ".tree";

  private PageFormat() {}

  public static long place(long unit, int units) {
    return unit << UNITS_BITS | units;
  }

  public static long unit(long place) {
    return place >>> UNITS_BITS;
  }

  public static int units(long place) {
    return (int) place & ((1 << UNITS_BITS) - 1);
  }

  /// Writes the header of a page with complete content.
  public static void seal(
      byte[] page, int type, int level, int count, int prefix, Position position, long generation) {
    page[TYPE_AT] = (byte) type;
    page[LEVEL_AT] = (byte) level;
    LONG.set(page, GENERATION_AT, generation);
    INT.set(page, LENGTH_AT, page.length);
    INT.set(page, COUNT_AT, count);
    INT.set(page, PREFIX_AT, prefix);
    INT.set(page, 0, crc(page, page.length, position));
  }

  /// The position of a page. It is part of the checksum, so that a misplaced page is detected.
  public record Position(long file, long place) {}

  public static int crc(byte[] page, int length, Position position) {
    var crc = new CRC32C();
    crc.update(page, 4, length - 4);
    var tail = new byte[16];
    LONG.set(tail, 0, position.file);
    LONG.set(tail, 8, position.place);
    crc.update(tail);
    return (int) crc.getValue();
  }

  public static String path(String directory, long file) {
    return directory + "/" + "%016x".formatted(file) + SUFFIX;
  }

  /// The number of the tree file `name`; -1 for other files.
  public static long file(String name) {
    if (!name.endsWith(SUFFIX) || name.length() != 16 + SUFFIX.length()) {
      return -1;
    }
    try {
      return Long.parseLong(name.substring(0, 16), 16);
    } catch (NumberFormatException notATree) {
      return -1;
    }
  }

  public static CorruptionError damaged(String path, long place, int unitBytes, String why) {
    return new CorruptionError(
        path, unit(place) * unitBytes, "page " + unit(place) + ": " + why + CorruptionError.ADVICE);
  }

  public static CorruptionError damagedHead(String path, String why) {
    return new CorruptionError(path, 0, why + CorruptionError.ADVICE);
  }

  /// Reads a varint of at most five bytes. The result has the number in the high half and the
  /// offset behind it in the low half.
  static long varint(byte[] data, int at) {
    int first = data[at];
    if (first >= 0) {
      return (long) first << 32 | (at + 1);
    }
    int value = first & 0x7F;
    int next = at + 1;
    for (int shift = 7; ; shift += 7) {
      int more = data[next++];
      value |= (more & 0x7F) << shift;
      if (more >= 0) {
        return (long) value << 32 | next;
      }
    }
  }

  /// The end of the varint at `at`; -1 if [#varint] could not read it.
  static int varintEnd(byte[] data, int at) {
    int limit = Math.min(data.length, at + MAX_VARINT_BYTES);
    for (int next = at; next < limit; next++) {
      if (data[next] >= 0) {
        return next + 1;
      }
    }
    return -1;
  }

  public static int value(long varint) {
    return (int) (varint >>> 32);
  }

  static int behind(long varint) {
    return (int) varint;
  }

  static int putVarint(byte[] data, int at, int number) {
    int rest = number;
    int next = at;
    while ((rest & ~0x7F) != 0) {
      data[next++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    data[next++] = (byte) rest;
    return next;
  }

  static int varintBytes(int number) {
    return 1 + (31 - Integer.numberOfLeadingZeros(number | 1)) / 7;
  }
}
