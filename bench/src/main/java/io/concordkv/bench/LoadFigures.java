package io.concordkv.bench;

import java.util.List;
import java.util.function.ToDoubleFunction;
import org.HdrHistogram.Histogram;

/// The result of one measurement.
///
/// @param serverMicros CPU time of all server processes per operation
record LoadFigures(
    double opsPerSecond,
    double p50Millis,
    double p99Millis,
    double serverMicros,
    long operations,
    long errors) {
  static LoadFigures of(Histogram nanos, long elapsedNanos, long serverMicros, long errors) {
    long operations = nanos.getTotalCount();
    return new LoadFigures(
        operations * 1e9 / elapsedNanos,
        nanos.getValueAtPercentile(50) / 1e6,
        nanos.getValueAtPercentile(99) / 1e6,
        operations == 0 ? Double.NaN : (double) serverMicros / operations,
        operations,
        errors);
  }

  static double median(List<LoadFigures> rounds, ToDoubleFunction<LoadFigures> figure) {
    var sorted = rounds.stream().mapToDouble(figure).sorted().toArray();
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }
}
