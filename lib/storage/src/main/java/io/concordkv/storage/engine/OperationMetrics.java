package io.concordkv.storage.engine;

/// The count and latencies of one kind of operation.
///
/// @param operation the name of its method
/// @param count the number of operations, measured or not
/// @param p50Nanos the median of the measured durations
/// @param maxNanos the longest measured duration
public record OperationMetrics(
    String operation, long count, long p50Nanos, long p99Nanos, long p999Nanos, long maxNanos) {
  /// A copy with another count, if only a part of the operations was measured.
  public OperationMetrics withCount(long all) {
    return new OperationMetrics(operation, all, p50Nanos, p99Nanos, p999Nanos, maxNanos);
  }
}
