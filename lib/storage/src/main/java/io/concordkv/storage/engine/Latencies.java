package io.concordkv.storage.engine;

/// A histogram of durations with 16 buckets for each power of two, so results are at most 1/16 too
/// high. Owned by one loop.
public final class Latencies {
  private static final int BITS = 4;
  private static final int STEPS = 1 << BITS;

  /// Empty until the first duration: a node has thousands of engines that never delay a write.
  private long[] buckets = {};

  /// The number of recorded durations.
  private long count;

  /// The longest one, which also bounds the quantiles.
  private long max;

  /// Creates an empty histogram.
  public Latencies() {}

  /// Records one duration. A negative one counts as 0.
  public void add(long nanos) {
    long duration = Math.max(0, nanos);
    if (count == 0) {
      buckets = new long[(Long.SIZE - BITS) * STEPS];
    }
    buckets[bucket(duration)]++;
    count++;
    max = Math.max(max, duration);
  }

  /// The metrics of `operation` with these durations.
  public OperationMetrics metrics(String operation) {
    return new OperationMetrics(
        operation, count, quantile(0.5), quantile(0.99), quantile(0.999), max);
  }

  /// The duration that a `share` of all durations does not exceed; 0 if there are none.
  long quantile(double share) {
    long rank = Math.max(1, (long) Math.ceil(share * count));
    long seen = 0;
    for (int i = 0; i < buckets.length; i++) {
      seen += buckets[i];
      if (seen >= rank) {
        return Math.min(max, highest(i));
      }
    }
    return max;
  }

  long max() {
    return max;
  }

  /// Below 16 a bucket for each number; above, by the number's length and its next four bits.
  private static int bucket(long nanos) {
    int shift = Math.max(0, Long.SIZE - BITS - 1 - Long.numberOfLeadingZeros(nanos));
    return shift * STEPS + (int) (nanos >>> shift);
  }

  private static long highest(int bucket) {
    int shift = Math.max(0, bucket / STEPS - 1);
    return (((long) (bucket - shift * STEPS) + 1) << shift) - 1;
  }
}
