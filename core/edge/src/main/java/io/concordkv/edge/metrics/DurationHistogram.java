package io.concordkv.edge.metrics;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.Exemplars;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/// Counts durations by size. Any thread may add one; that costs less than a microsecond.
public final class DurationHistogram {
  private static final double NANOS_PER_SECOND = 1e9;

  private final double[] boundsSeconds;
  private final long[] boundsNanos;

  /// The counts of each bucket alone; the last one has no bound.
  private final LongAdder[] counts;

  private final LongAdder sumNanos = new LongAdder();

  /// The value that stands for 1 in the text: by default, the nanoseconds of a second.
  private final double unit;

  private DurationHistogram(double unit, double... boundsSeconds) {
    this.unit = unit;
    this.boundsSeconds = boundsSeconds;
    boundsNanos = new long[boundsSeconds.length];
    counts = new LongAdder[boundsSeconds.length + 1];
    for (int i = 0; i < counts.length; i++) {
      counts[i] = new LongAdder();
      if (i < boundsNanos.length) {
        boundsNanos[i] = Math.round(boundsSeconds[i] * unit);
      }
    }
  }

  /// `count` buckets; the bound of each is twice that of the one before.
  public static DurationHistogram doubling(double firstSeconds, int count) {
    return doubling(firstSeconds, count, NANOS_PER_SECOND);
  }

  /// Returns `count` buckets, each with twice the bound of the one before, for a text with another
  /// unit than seconds.
  static DurationHistogram doubling(double first, int count, double unit) {
    var bounds = new double[count];
    for (int i = 0; i < count; i++) {
      // Powers of two keep the decimal digits of the first bound.
      bounds[i] = first * (1 << i);
    }
    return new DurationHistogram(unit, bounds);
  }

  /// The default buckets of Prometheus, which etcd uses for calls.
  static DurationHistogram ofCalls() {
    return new DurationHistogram(
        NANOS_PER_SECOND, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10);
  }

  public void add(long nanos) {
    int bucket = 0;
    while (bucket < boundsNanos.length && nanos > boundsNanos[bucket]) {
      bucket++;
    }
    counts[bucket].increment();
    sumNanos.add(nanos);
  }

  long count() {
    return Stream.of(counts).mapToLong(LongAdder::sum).sum();
  }

  long sum() {
    return sumNanos.sum();
  }

  HistogramDataPointSnapshot snapshot(Labels labels) {
    var bounds = Arrays.copyOf(boundsSeconds, counts.length);
    bounds[boundsSeconds.length] = Double.POSITIVE_INFINITY;
    var buckets =
        ClassicHistogramBuckets.of(bounds, Stream.of(counts).mapToLong(LongAdder::sum).toArray());
    return new HistogramDataPointSnapshot(buckets, sum() / unit, labels, Exemplars.EMPTY, 0);
  }
}
