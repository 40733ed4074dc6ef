package io.concordkv.server.metrics;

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
  static DurationHistogram doubling(double firstSeconds, int count) {
    return doubling(firstSeconds, count, NANOS_PER_SECOND);
  }

  /// As [#doubling(double, int)], for a text with another unit than seconds.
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

  /// @param labels as `{name="value"}`, or empty
  void write(MetricsText text, String name, String labels) {
    long total = 0;
    for (int i = 0; i < counts.length; i++) {
      total += counts[i].sum();
      var bound = i < boundsSeconds.length ? MetricsText.number(boundsSeconds[i]) : "+Inf";
      text.sample(name + "_bucket", MetricsText.with(labels, "le", bound), total);
    }
    text.sample(name + "_sum", labels, sum() / unit);
    text.sample(name + "_count", labels, total);
  }
}
