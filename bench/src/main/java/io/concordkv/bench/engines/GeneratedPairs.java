package io.concordkv.bench.engines;

import io.concordkv.base.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;

/// The pairs of a run. Keys are 16 decimal digits, each number once, in pseudo-random order. All
/// values have the same size, and their second half equals the first. Each call creates a new pair,
/// as a request does. The order is drawn in advance, so that drawing causes no cache miss.
final class GeneratedPairs {
  /// Default size of values.
  static final int KEY_BYTES = 16;

  static final int VALUE_BYTES = 100;

  static final double THETA = 0.99;
  private static final int POOL_BYTES = 1 << 20;
  private static final byte[] ZERO = "0".repeat(KEY_BYTES).getBytes(StandardCharsets.US_ASCII);

  final int count;
  private final int halfValue;
  private final byte[] pool;
  private final int[] order;
  private final int[] another;
  private final int[] popular;

  /// @param valueBytes size of a value, an even number
  GeneratedPairs(int count, int valueBytes) {
    this.count = count;
    halfValue = valueBytes / 2;
    pool = new byte[POOL_BYTES + halfValue];
    var random = new SplittableRandom(7);
    random.nextBytes(pool);
    order = new int[count];
    for (int i = 0; i < count; i++) {
      int at = random.nextInt(i + 1);
      order[i] = order[at];
      order[at] = i;
    }
    another = new int[count];
    popular = new ZipfDistribution(count, THETA, random.split()).draw(count);
    for (int i = 0; i < count; i++) {
      another[i] = order[(int) ((order[i] + 1L) * 7919 % count)];
      popular[i] = order[popular[i]];
    }
  }

  int valueBytes() {
    return 2 * halfValue;
  }

  /// Returns the size of a pair.
  int bytes() {
    return KEY_BYTES + valueBytes();
  }

  /// Returns the key of the number at index `i`, starting at 0.
  Bytes ascending(int i) {
    return key(2L * i);
  }

  Bytes shuffled(int i) {
    return key(2L * order[i]);
  }

  /// Returns the keys in another order than [#shuffled].
  Bytes reshuffled(int i) {
    return key(2L * another[i]);
  }

  /// Returns keys with a Zipf distribution. The frequent keys are spread over the full range.
  Bytes popular(int i) {
    return key(2L * popular[i]);
  }

  /// Returns a missing key between two existing ones.
  Bytes missing(int i) {
    return key(2L * order[i] + 1);
  }

  Bytes value(int i) {
    var value = new byte[2 * halfValue];
    // Hash the index, so that neighbours in a block have nothing in common.
    int at = (int) ((i * 0x9E3779B97F4A7C15L) >>> 44);
    System.arraycopy(pool, at, value, 0, halfValue);
    System.arraycopy(pool, at, value, halfValue, halfValue);
    return Bytes.wrap(value);
  }

  private static Bytes key(long number) {
    var key = ZERO.clone();
    long rest = number;
    for (int at = KEY_BYTES - 1; rest > 0; at--) {
      key[at] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    return Bytes.wrap(key);
  }
}
