package io.concordkv.bench.engines;

import io.concordkv.base.Bytes;
import org.jspecify.annotations.Nullable;

/// Reads a target on one thread.
interface TargetReader extends AutoCloseable {
  @Nullable Bytes get(Bytes key);

  /// Reads up to `limit` pairs, starting at `from`. Returns a sum over all pairs, so that the JVM
  /// cannot eliminate a read: the length of each key plus the first byte of its value.
  long scan(Bytes from, int limit);

  /// Reads up to `limit` pairs in descending order from the last one, and returns the same sum as
  /// [#scan].
  long scanBack(int limit);

  @Override
  void close();

  /// Returns the contribution of a pair to the sum of a scan.
  static long sumOf(byte[] key, byte[] value) {
    return key.length + (long) value[0];
  }
}
