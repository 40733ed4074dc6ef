package io.concordkv.inspection.load;

import io.concordkv.edge.metrics.LatencyCounts;
import io.concordkv.proto.v1.Latency;

/// Arithmetic on the histograms in [Latency] messages.
final class LatencyMessages {
  private LatencyMessages() {}

  /// The histogram of the durations between two readings of the same counts.
  static Latency between(long[] earlier, long[] later) {
    var counts = later.clone();
    for (int i = 0; i < counts.length; i++) {
      counts[i] -= earlier[i];
    }
    return of(counts);
  }

  static Latency sum(Latency one, Latency other) {
    return of(addTo(addTo(new long[LatencyCounts.BUCKETS], one), other));
  }

  /// Replaces the buckets with their percentiles.
  static Latency summary(Latency histogram) {
    var counts = addTo(new long[LatencyCounts.BUCKETS], histogram);
    long count = histogram.getCount();
    return count == 0
        ? Latency.getDefaultInstance()
        : Latency.newBuilder()
            .setCount(count)
            .setP50Micros(micros(counts, Math.ceilDiv(count, 2)))
            .setP99Micros(micros(counts, Math.ceilDiv(count * 99, 100)))
            .build();
  }

  /// The duration with this rank, counted from 1.
  private static long micros(long[] counts, long rank) {
    int bucket = 0;
    for (long seen = counts[0]; seen < rank && bucket < counts.length - 1; ) {
      seen += counts[++bucket];
    }
    return LatencyCounts.middleMicros(bucket);
  }

  private static long[] addTo(long[] counts, Latency histogram) {
    for (int i = 0; i < histogram.getBucketsCount(); i++) {
      int bucket = Math.clamp((long) histogram.getFirstBucket() + i, 0, counts.length - 1);
      counts[bucket] += histogram.getBuckets(i);
    }
    return counts;
  }

  private static Latency of(long[] counts) {
    int end = counts.length;
    while (end > 0 && counts[end - 1] == 0) {
      end--;
    }
    int first = 0;
    while (first < end && counts[first] == 0) {
      first++;
    }
    var histogram = Latency.newBuilder().setFirstBucket(first);
    for (int i = first; i < end; i++) {
      histogram.addBuckets(counts[i]).setCount(histogram.getCount() + counts[i]);
    }
    return histogram.build();
  }
}
