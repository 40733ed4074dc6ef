package io.concordkv.node.admission;

/// Estimates the time from the start of a call to its response, for similar calls to a busy shard.
final class ServiceTime {
  /// The length of the moving averages. Fewer calls in flight are no overload.
  private static final int CALLS = 16;

  /// An estimate expires, because rejected calls cannot correct it.
  private static final long VALID_NANOS = 2_000_000_000;

  /// The number of calls in progress.
  private int inFlight;

  /// The moving average of their duration.
  private double meanNanos;

  /// The moving average of `inFlight` at their starts, or 0 before the first sample.
  private double meanInFlight;

  /// The time of the last sample.
  private long sampledNanos;

  /// Returns the number of calls in flight, with the new one.
  int started() {
    return ++inFlight;
  }

  void ended() {
    inFlight--;
  }

  /// @param concurrent the result of [#started] for the call
  void sample(long startNanos, long nowNanos, int concurrent) {
    int length = isValid(nowNanos) ? CALLS : 1;
    meanNanos += (nowNanos - startNanos - meanNanos) / length;
    meanInFlight += (concurrent - meanInFlight) / length;
    sampledNanos = nowNanos;
  }

  private boolean isValid(long nowNanos) {
    return meanInFlight > 0 && nowNanos - sampledNanos < VALID_NANOS;
  }

  boolean isLoaded() {
    return inFlight >= CALLS;
  }

  /// Returns 0 without recent samples.
  ///
  /// @param saturated whether more calls in flight take proportionally longer, by Little's law.
  ///   That is wrong while they only wait for a disk or a distant quorum
  long expectedNanos(long nowNanos, boolean saturated) {
    if (!isValid(nowNanos)) {
      return 0;
    }
    double growth = (inFlight + 1) / meanInFlight;
    return (long) (meanNanos * (saturated && isLoaded() ? growth : Math.min(1, growth)));
  }
}
