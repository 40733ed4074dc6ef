package io.concordkv.bench.stalls;

import org.HdrHistogram.Histogram;

/// The latencies of the steady client in one period.
public record SteadyLatencies(
    long requests, long errors, double p50Millis, double p99Millis, double maxMillis) {
  static SteadyLatencies of(Histogram nanos, long errors) {
    return new SteadyLatencies(
        nanos.getTotalCount(),
        errors,
        nanos.getValueAtPercentile(50) / 1e6,
        nanos.getValueAtPercentile(99) / 1e6,
        nanos.getMaxValue() / 1e6);
  }
}
