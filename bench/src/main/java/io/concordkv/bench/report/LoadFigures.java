package io.concordkv.bench.report;

import org.HdrHistogram.Histogram;

/// The result of one measurement.
public record LoadFigures(
    double opsPerSecond,
    double p50Millis,
    double p99Millis,
    Cost cost,
    long operations,
    long errors) {
  /// The work of the servers for one operation. An unknown figure is NaN.
  ///
  /// @param serverMicros CPU time of all server processes
  /// @param loopMicros CPU time of the thread that runs the leader's loop
  /// @param loopShared whether that thread also serves the client connections
  /// @param allocatedBytes heap memory that all servers allocate
  public record Cost(
      double serverMicros, double loopMicros, boolean loopShared, double allocatedBytes) {
    /// Returns the share of one operation in `total`.
    public static double each(double total, long operations) {
      return operations == 0 ? Double.NaN : total / operations;
    }
  }

  public static LoadFigures of(Histogram nanos, long elapsedNanos, Cost cost, long errors) {
    long operations = nanos.getTotalCount();
    return new LoadFigures(
        operations * 1e9 / elapsedNanos,
        nanos.getValueAtPercentile(50) / 1e6,
        nanos.getValueAtPercentile(99) / 1e6,
        cost,
        operations,
        errors);
  }

  public double serverMicros() {
    return cost.serverMicros;
  }
}
