package io.concordkv.bench.engines;

import io.concordkv.bench.report.Medians;
import java.util.List;
import org.HdrHistogram.Histogram;

/// The result of a workload. If a call handles several pairs, throughput and CPU time are per pair,
/// and latencies per call. A latency is NaN if there were too few calls.
///
/// @param cpuMicros CPU time of the process per operation
record WorkloadResult(
    double opsPerSecond, double cpuMicros, double p50Micros, double p99Micros, double p999Micros) {

  static WorkloadResult of(double operations, long nanos, long cpuNanos, Histogram latencies) {
    return new WorkloadResult(
        operations * 1e9 / nanos,
        cpuNanos / 1e3 / operations,
        micros(latencies, 50, 10),
        micros(latencies, 99, 100),
        micros(latencies, 99.9, 1000));
  }

  private static double micros(Histogram latencies, double percentile, long least) {
    return latencies.getTotalCount() < least
        ? Double.NaN
        : latencies.getValueAtPercentile(percentile) / 1e3;
  }

  /// Returns the median of each number separately.
  static WorkloadResult median(List<WorkloadResult> rounds) {
    return new WorkloadResult(
        Medians.of(rounds, WorkloadResult::opsPerSecond),
        Medians.of(rounds, WorkloadResult::cpuMicros),
        Medians.of(rounds, WorkloadResult::p50Micros),
        Medians.of(rounds, WorkloadResult::p99Micros),
        Medians.of(rounds, WorkloadResult::p999Micros));
  }
}
