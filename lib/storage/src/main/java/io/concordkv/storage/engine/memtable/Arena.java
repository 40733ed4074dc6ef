package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Versions of keys, packed in arrays and identified by numbers. They are immutable, so keys and
/// values are returned as windows.
///
/// The number of a version encodes its chunk and its offset there in words of four bytes. The
/// fields are the sequence number, the number of the next older version, the lengths of key and
/// value, and their bytes. A deletion has the length -1.
///
/// A version with an older one is preceded by two more fields: the number of all older versions,
/// and a link that skips up to [#SKIP] of them. An old view of a hot key follows these links.
///
/// The writer publishes a number with release after the version is complete. A reader that gets it
/// with acquire can read the complete version.
final class Arena {
  /// No version.
  static final int NONE = -1;

  /// The writer waits while a new chunk is cleared: 2 µs for 32 KiB, 70 µs for 1 MiB.
  private static final int OFFSET_BITS = 13;

  private static final int MAX_CHUNK_BYTES = 4 << OFFSET_BITS;
  private static final int FIRST_CHUNK_BYTES = 256;
  private static final int MAX_CHUNKS = 1 << (31 - OFFSET_BITS);

  private static final int MAX_BYTES = Integer.MAX_VALUE - 64;

  private static final int SKIP = 256;
  private static final int SKIP_BYTES = 8;
  private static final int DEPTH = -8;
  private static final int SKIP_TO = -4;
  private static final int OLDER = 8;
  private static final int KEY_LENGTH = 12;
  private static final int VALUE_LENGTH = 16;
  private static final int KEY = 20;
  private static final int ARRAY_BYTES = 16;

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.nativeOrder());
  private static final VarHandle CHUNKS;

  static {
    try {
      CHUNKS = MethodHandles.lookup().findVarHandle(Arena.class, "chunks", byte[][].class);
    } catch (ReflectiveOperationException impossible) {
      throw new ExceptionInInitializerError(impossible);
    }
  }

  /// Replaced by a longer array when full. An element is set before the first number of its chunk
  /// is published.
  private byte[][] chunks = new byte[4][];

  /// The number of chunks.
  private int chunkCount;

  /// The chunk that takes new versions.
  private byte[] chunk = new byte[0];

  /// The offset of the free space in the chunk that is being filled.
  private int at;

  /// The number of that chunk.
  private int filling;

  /// The memory of all versions and chunks.
  private long bytes;

  /// Adds a version and returns its number, which the caller must publish.
  int add(Bytes key, @Nullable Bytes value, long sequence, int older) {
    int keyLength = key.length();
    int valueLength = value == null ? 0 : value.length();
    int lead = older == NONE ? 0 : SKIP_BYTES;
    long wanted = (long) lead + KEY + keyLength + valueLength;
    Check.that(wanted <= MAX_BYTES, "a pair of %d bytes is larger than %d", wanted, MAX_BYTES);
    int size = (int) (wanted + 3) & ~3;
    byte[] target = chunk;
    int start = at;
    int number;
    if (size <= chunk.length - at) {
      number = filling << OFFSET_BITS | start >>> 2;
      at += size;
    } else if (size > MAX_CHUNK_BYTES >> 2) {
      // A large version gets a chunk of its own; the current chunk stays in use.
      target = new byte[size];
      start = 0;
      number = addChunk(target) << OFFSET_BITS;
    } else {
      long usual = Math.clamp(bytes, FIRST_CHUNK_BYTES, MAX_CHUNK_BYTES);
      target = new byte[(int) Math.max(usual, size)];
      chunk = target;
      start = 0;
      at = size;
      filling = addChunk(target);
      number = filling << OFFSET_BITS;
    }
    bytes += size;
    start += lead;
    number += lead >>> 2;
    if (older != NONE) {
      int depth = depth(older);
      INT.set(target, start + DEPTH, depth + 1);
      INT.set(target, start + SKIP_TO, depth % SKIP == 0 ? older : skipTo(older));
    }
    LONG.set(target, start, sequence);
    INT.set(target, start + OLDER, older);
    INT.set(target, start + KEY_LENGTH, keyLength);
    INT.set(target, start + VALUE_LENGTH, value == null ? -1 : valueLength);
    key.copyTo(target, start + KEY);
    if (value != null) {
      value.copyTo(target, start + KEY + keyLength);
    }
    return number;
  }

  /// The memory size of all versions.
  long bytes() {
    return bytes;
  }

  int older(int number) {
    return (int) INT.get(chunk(number), start(number) + OLDER);
  }

  boolean isDeleted(int number) {
    return (int) INT.get(chunk(number), start(number) + VALUE_LENGTH) < 0;
  }

  long sequence(int number) {
    return (long) LONG.get(chunk(number), start(number));
  }

  Bytes key(int number) {
    byte[] array = chunk(number);
    int start = start(number);
    return Bytes.wrap(array, start + KEY, (int) INT.get(array, start + KEY_LENGTH));
  }

  @Nullable Bytes value(int number) {
    byte[] array = chunk(number);
    int start = start(number);
    int length = (int) INT.get(array, start + VALUE_LENGTH);
    int keyLength = (int) INT.get(array, start + KEY_LENGTH);
    return length < 0 ? null : Bytes.wrap(array, start + KEY + keyLength, length);
  }

  /// Compares the key of a version with `key`.
  int compareKey(int number, Bytes key) {
    byte[] array = chunk(number);
    int from = start(number) + KEY;
    int to = from + (int) INT.get(array, from - KEY + KEY_LENGTH);
    int other = key.sharedOffset();
    return Arrays.compareUnsigned(array, from, to, key.sharedArray(), other, other + key.length());
  }

  /// Compares the keys of two versions.
  int compareKeys(int number, int other) {
    byte[] array = chunk(number);
    int from = start(number) + KEY;
    int to = from + (int) INT.get(array, from - KEY + KEY_LENGTH);
    byte[] otherArray = chunk(other);
    int otherFrom = start(other) + KEY;
    int otherTo = otherFrom + (int) INT.get(otherArray, otherFrom - KEY + KEY_LENGTH);
    return Arrays.compareUnsigned(array, from, to, otherArray, otherFrom, otherTo);
  }

  /// The newest version from `newest` on that is visible at `sequence`, or [#NONE].
  int visible(int newest, long sequence) {
    int number = newest;
    while (number != NONE && sequence(number) > sequence) {
      int older = older(number);
      number = older != NONE && sequence(skipTo(number)) > sequence ? skipTo(number) : older;
    }
    return number;
  }

  private int depth(int number) {
    return older(number) == NONE ? 0 : (int) INT.get(chunk(number), start(number) + DEPTH);
  }

  private int skipTo(int number) {
    return (int) INT.get(chunk(number), start(number) + SKIP_TO);
  }

  private int addChunk(byte[] added) {
    Check.that(chunkCount < MAX_CHUNKS, "a memtable has no room for another chunk");
    byte[][] all = chunks;
    if (chunkCount == all.length) {
      all = Arrays.copyOf(all, 2 * chunkCount);
    }
    all[chunkCount] = added;
    CHUNKS.setRelease(this, all);
    bytes += ARRAY_BYTES;
    return chunkCount++;
  }

  private byte[] chunk(int number) {
    return ((byte[][]) CHUNKS.getAcquire(this))[number >>> OFFSET_BITS];
  }

  private static int start(int number) {
    return (number & ((1 << OFFSET_BITS) - 1)) << 2;
  }
}
