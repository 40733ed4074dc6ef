package io.concordkv.storage.engine.memory;

import io.concordkv.base.Bytes;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/// The first eight bytes of a key as a number with the same order. Most comparisons end there,
/// without access to the key, which may cost a cache miss. If the prefixes are equal, the keys must
/// be compared.
public final class KeyPrefix {
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  /// The number of prefixes in a cache line.
  private static final int LINE = 8;

  private KeyPrefix() {}

  public static long of(Bytes key) {
    return of(key.sharedArray(), key.sharedOffset(), key.length());
  }

  /// The prefix behind the first `skipped` bytes, which all compared keys have in common. A shorter
  /// key is padded with zeros.
  public static long of(Bytes key, int skipped) {
    return of(key.sharedArray(), key.sharedOffset() + skipped, key.length() - skipped);
  }

  /// Whether `key` is below (negative) or above (positive) all keys that start with `common`; 0 if
  /// it starts with it.
  public static int compareStart(byte[] common, Bytes key) {
    if (common.length == 0) {
      return 0;
    }
    int from = key.sharedOffset();
    int length = Math.min(key.length(), common.length);
    return Arrays.compareUnsigned(key.sharedArray(), from, from + length, common, 0, common.length);
  }

  /// The shortest key that starts with `common`, is above all keys with the prefix `below`, and is
  /// not above any key with the greater prefix `above`. Both prefixes follow `common`.
  public static Bytes between(byte[] common, long below, long above) {
    int more = Long.numberOfLeadingZeros(below ^ above) / Byte.SIZE + 1;
    byte[] key = Arrays.copyOf(common, common.length + more);
    long bytes = above ^ Long.MIN_VALUE;
    for (int i = 0; i < more; i++) {
      key[common.length + i] = (byte) (bytes >>> (Long.SIZE - Byte.SIZE * (i + 1)));
    }
    return Bytes.wrap(key);
  }

  /// The length of the common prefix of `left` and `right`.
  public static int common(Bytes left, Bytes right) {
    int from = left.sharedOffset();
    int other = right.sharedOffset();
    int found =
        Arrays.mismatch(
            left.sharedArray(),
            from,
            from + left.length(),
            right.sharedArray(),
            other,
            other + right.length());
    return found < 0 ? left.length() : found;
  }

  /// The number of prefixes below `prefix` among the first `size`, which ascend.
  ///
  /// Reads one prefix of each cache line without branches. The cache misses overlap, unlike those
  /// of a binary search, and no branch is mispredicted.
  public static int below(long[] prefixes, int size, long prefix) {
    int below = 0;
    for (int i = LINE - 1; i < size; i += LINE) {
      below += prefixes[i] < prefix ? LINE : 0;
    }
    int end = Math.min(below + LINE, size);
    int more = 0;
    for (int i = below; i < end; i++) {
      more += prefixes[i] < prefix ? 1 : 0;
    }
    return below + more;
  }

  /// The results must be compared as signed numbers.
  public static long of(byte[] array, int offset, int length) {
    if (length >= Long.BYTES) {
      return (long) LONG.get(array, offset) ^ Long.MIN_VALUE;
    }
    if (length <= 0) {
      return Long.MIN_VALUE;
    }
    if (offset + length >= Long.BYTES) {
      // The bytes before the key are shifted out.
      long last = (long) LONG.get(array, offset + length - Long.BYTES);
      return last << (Long.SIZE - Byte.SIZE * length) ^ Long.MIN_VALUE;
    }
    long prefix = 0;
    for (int i = 0; i < length; i++) {
      prefix |= (array[offset + i] & 0xFFL) << (56 - 8 * i);
    }
    return prefix ^ Long.MIN_VALUE;
  }
}
