package io.concordkv.node.admission;

/// Measures a busy [AdmissionQueue] in periods of 250 ms. A condition is *lasting* once it has held
/// in four periods in a row, and ends with the first period without it.
final class QueueLoad {
  static final long PERIOD_NANOS = 250_000_000;
  private static final int LASTING_PERIODS = 4;
  private static final long SLOW_NANOS = 100_000_000;

  /// The start of the current period.
  long periodNanos;

  /// The longest wait of a call in this period.
  long longestWaitNanos;

  /// The cost of the calls that have started in this period.
  private long startedRows;

  /// Whether a call was rejected in this period.
  private boolean rejected;

  /// The consecutive periods with a long wait.
  private int slowPeriods;

  /// The consecutive periods with a rejection.
  private int rejectingPeriods;

  /// The estimated throughput. It rises at once, and falls slowly.
  private double rowsPerNano;

  QueueLoad(long nowNanos) {
    periodNanos = nowNanos;
  }

  void started(long rows) {
    startedRows += rows;
  }

  void waited(long nanos) {
    longestWaitNanos = Math.max(longestWaitNanos, nanos);
  }

  void rejected() {
    rejected = true;
  }

  void endPeriod(long nowNanos) {
    slowPeriods = longestWaitNanos >= SLOW_NANOS ? slowPeriods + 1 : 0;
    rejectingPeriods = rejected ? rejectingPeriods + 1 : 0;
    // The rate rises at once and falls slowly, so a short stall rejects nothing.
    double latest = (double) startedRows / (nowNanos - periodNanos);
    rowsPerNano = Math.max(latest, rowsPerNano + (latest - rowsPerNano) / LASTING_PERIODS);
    periodNanos = nowNanos;
    longestWaitNanos = 0;
    startedRows = 0;
    rejected = false;
  }

  /// Whether waits of 100 ms or more are lasting.
  boolean isSlow() {
    return slowPeriods >= LASTING_PERIODS;
  }

  boolean hasRejected() {
    return rejected || rejectingPeriods > 0;
  }

  /// Whether rejections are lasting: delays do not slow the clients down.
  boolean isFlooded() {
    return rejectingPeriods >= LASTING_PERIODS;
  }

  /// The time to start `rows`, or 0 if it is unknown: only a lasting queue shows the capacity.
  long drainNanos(long rows) {
    return isSlow() || isFlooded() ? (long) (rows / rowsPerNano) : 0;
  }
}
