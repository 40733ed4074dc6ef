package io.concordkv.edge.metrics;

import java.util.concurrent.atomic.AtomicLongArray;

/// Counts durations from 16 microseconds to a minute, in four buckets for each power of two. Any
/// thread may add one; that is one atomic addition.
public final class LatencyCounts {
  public static final int BUCKETS = 89;

  /// Bucket 0 has the durations below `1 << FIRST_POWER` microseconds.
  private static final int FIRST_POWER = 4;

  private static final int PART_BITS = 2;
  private static final int PARTS = 1 << PART_BITS;

  private final AtomicLongArray counts = new AtomicLongArray(BUCKETS);

  public void add(long nanos) {
    counts.incrementAndGet(bucket(nanos / 1000));
  }

  private static int bucket(long micros) {
    if (micros < 1 << FIRST_POWER) {
      return 0;
    }
    int power = Long.SIZE - 1 - Long.numberOfLeadingZeros(micros);
    int part = (int) (micros >> (power - PART_BITS)) - PARTS;
    return Math.min(BUCKETS - 1, 1 + (power - FIRST_POWER) * PARTS + part);
  }

  /// The duration in the middle of a bucket.
  public static long middleMicros(int bucket) {
    if (bucket == 0) {
      return 1 << (FIRST_POWER - 1);
    }
    long width = 1L << (FIRST_POWER + (bucket - 1) / PARTS - PART_BITS);
    return (PARTS + (bucket - 1) % PARTS) * width + width / 2;
  }

  /// Adds the count of each bucket to `sums`, and returns that array.
  public long[] addTo(long[] sums) {
    for (int i = 0; i < BUCKETS; i++) {
      sums[i] += counts.get(i);
    }
    return sums;
  }
}
