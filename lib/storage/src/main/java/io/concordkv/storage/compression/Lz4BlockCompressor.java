package io.concordkv.storage.compression;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/// A compressor for the LZ4 block format with the same output on every machine.
///
/// Replicas exchange table files and compare them by digest, so equal input has to give equal
/// bytes. Libraries do not promise that: lz4-java picks a native, an unsafe or a plain Java
/// compressor by machine, and each finds other matches. Here the output is a function of the input
/// alone. It changes only with this class; a golden test holds it.
///
/// The compressor is greedy, with one hash table of the last position of each hash of four bytes:
///
/// 1. Look for an earlier occurrence of the next four bytes at each position.
/// 2. After 64 positions without a match skip ever more positions, since the input hardly repeats.
/// 3. Extend a match as far as it goes, write one sequence, and go on behind it.
///
/// The loop takes four positions from one load of eight bytes, which makes it about as fast as the
/// native library. Keep the loop in one method: split, it is slower.
///
/// The hash table is larger than most inputs. So a writer of many blocks keeps one instance, which
/// serves one thread at a time.
public final class Lz4BlockCompressor {
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private static final int MIN_MATCH = 4;
  private static final int MAX_DISTANCE = 0xffff;

  /// The format demands that the last match begins at least 12 bytes before the end of the block.
  private static final int MATCH_START_MARGIN = 12;

  /// The format demands that the last 5 bytes are literals.
  private static final int FINAL_LITERALS = 5;

  /// A length from this on continues behind the token.
  private static final int LONG_LENGTH = 15;

  private static final int HASH_BITS = 12;

  /// Positions without a match before the first one is skipped.
  private static final int DENSE_POSITIONS = 64;

  /// The step grows by one every 64 attempts.
  private static final int SKIP_SHIFT = 6;

  /// A copy clears the table quickly even before the JIT compiler has optimized this class.
  private static final int[] EMPTY_TABLE = new int[1 << HASH_BITS];

  private final int[] table = new int[1 << HASH_BITS];

  /// The largest size that `length` bytes can have when compressed.
  public static int maxCompressedBytes(int length) {
    return Math.addExact(length, length / 255 + 16);
  }

  /// Compresses `length` bytes of `source` from `offset` on into `target` from `at` on, where
  /// [#maxCompressedBytes] must fit. Any thread may call it.
  ///
  /// @return the compressed size in bytes
  public static int compress(byte[] source, int offset, int length, byte[] target, int at) {
    return compress(new int[1 << HASH_BITS], source, offset, length, target, at);
  }

  /// Compresses a block without an allocation. The output is that of [#compress(byte[], int, int,
  /// byte[], int)].
  public int compressNext(byte[] source, int offset, int length, byte[] target, int at) {
    System.arraycopy(EMPTY_TABLE, 0, table, 0, table.length);
    return compress(table, source, offset, length, target, at);
  }

  private static int compress(
      int[] positions, byte[] source, int offset, int length, byte[] target, int at) {
    int end = offset + length;
    int lastStart = end - MATCH_START_MARGIN;
    int literalStart = offset;
    int position = offset + 1;
    int out = at;
    while (position <= lastStart) {
      int candidate = 0;
      boolean found = false;
      int lastDense = Math.min(lastStart - 3, position + DENSE_POSITIONS);
      while (position <= lastDense) {
        long bytes = (long) LONG.get(source, position);
        int hash = hash((int) bytes);
        candidate = offset + positions[hash];
        positions[hash] = position - offset;
        if (isMatch(source, candidate, position, (int) bytes)) {
          found = true;
          break;
        }
        bytes >>>= 8;
        hash = hash((int) bytes);
        candidate = offset + positions[hash];
        positions[hash] = position - offset + 1;
        if (isMatch(source, candidate, position + 1, (int) bytes)) {
          position += 1;
          found = true;
          break;
        }
        bytes >>>= 8;
        hash = hash((int) bytes);
        candidate = offset + positions[hash];
        positions[hash] = position - offset + 2;
        if (isMatch(source, candidate, position + 2, (int) bytes)) {
          position += 2;
          found = true;
          break;
        }
        bytes >>>= 8;
        hash = hash((int) bytes);
        candidate = offset + positions[hash];
        positions[hash] = position - offset + 3;
        if (isMatch(source, candidate, position + 3, (int) bytes)) {
          position += 3;
          found = true;
          break;
        }
        position += 4;
      }
      for (int attempts = 2 << SKIP_SHIFT; !found; attempts++) {
        if (position > lastStart) {
          return finish(source, literalStart, end, target, out) - at;
        }
        int bytes = (int) INT.get(source, position);
        int hash = hash(bytes);
        candidate = offset + positions[hash];
        positions[hash] = position - offset;
        found = isMatch(source, candidate, position, bytes);
        position += found ? 0 : attempts >>> SKIP_SHIFT;
      }
      int literals = position - literalStart;
      int token = out++;
      if (literals >= LONG_LENGTH) {
        out = writeLength(literals - LONG_LENGTH, target, out);
      }
      // Up to 7 bytes too many are copied; the margins at the end of both arrays have room for
      // them.
      for (int from = literalStart, to = out; from < position; from += 8, to += 8) {
        LONG.set(target, to, (long) LONG.get(source, from));
      }
      out += literals;
      int distance = position - candidate;
      target[out++] = (byte) distance;
      target[out++] = (byte) (distance >>> 8);
      position += MIN_MATCH;
      int more = commonBytes(source, candidate + MIN_MATCH, position, end - FINAL_LITERALS);
      position += more;
      if (more >= LONG_LENGTH) {
        out = writeLength(more - LONG_LENGTH, target, out);
      }
      target[token] = token(literals, more);
      literalStart = position;
    }
    return finish(source, literalStart, end, target, out) - at;
  }

  private static int hash(int bytes) {
    return (bytes * 0x9E3779B1) >>> (Integer.SIZE - HASH_BITS);
  }

  private static boolean isMatch(byte[] source, int candidate, int position, int bytes) {
    return (int) INT.get(source, candidate) == bytes && position - candidate <= MAX_DISTANCE;
  }

  /// The number of equal bytes from `earlier` and from `later` on; `later` stays below `end`.
  private static int commonBytes(byte[] source, int earlier, int later, int end) {
    int a = earlier;
    int b = later;
    while (b <= end - Long.BYTES) {
      long difference = (long) LONG.get(source, a) ^ (long) LONG.get(source, b);
      if (difference != 0) {
        return b - later + (Long.numberOfTrailingZeros(difference) >>> 3);
      }
      a += Long.BYTES;
      b += Long.BYTES;
    }
    while (b < end && source[a] == source[b]) {
      a++;
      b++;
    }
    return b - later;
  }

  private static byte token(int literals, int more) {
    return (byte) ((Math.min(literals, LONG_LENGTH) << 4) | Math.min(more, LONG_LENGTH));
  }

  private static int writeLength(int length, byte[] target, int at) {
    int out = at;
    int rest = length;
    while (rest >= 255) {
      target[out++] = (byte) 255;
      rest -= 255;
    }
    target[out++] = (byte) rest;
    return out;
  }

  /// Writes the last sequence, which has literals alone.
  private static int finish(byte[] source, int literalStart, int end, byte[] target, int at) {
    int literals = end - literalStart;
    int out = at;
    target[out++] = token(literals, 0);
    if (literals >= LONG_LENGTH) {
      out = writeLength(literals - LONG_LENGTH, target, out);
    }
    System.arraycopy(source, literalStart, target, out, literals);
    return out + literals;
  }
}
