package io.concordkv.cli.shadow;

import io.concordkv.proto.v1.ShadowReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Measures the write rate of the source, and detects a copy that cannot catch up. One thread calls
/// it.
final class CopyRates {
  /// The writes per second that reverse replication sustains with small values. See
  /// docs/internals/cluster-benchmarks.md.
  static final long WAY_BACK_LIMIT = 300;

  private static final Duration WINDOW = Duration.ofSeconds(10);
  private static final Duration MAX_LAG = Duration.ofMinutes(1);

  private record Sample(long nanos, long source, long backlog) {}

  /// The samples of the last [#WINDOW], and one before them.
  private final List<Sample> samples = new ArrayList<>();

  /// Adds the rates to the replicator's report, after the source was just seen at the revision
  /// `source`.
  void report(ShadowParts parts, long source) {
    var epoch = parts.epoch();
    boolean loading = epoch.phase() == ShadowReport.Phase.LOADING;
    observe(System.nanoTime(), source, loading ? 0 : parts.progress().position());
    long rate = writeRate();
    epoch.edit(report ->
        report.setWriteRate(rate).setPeakWriteRate(Math.max(rate, report.getPeakWriteRate())));
    boolean differs = epoch.figures().getOpenDifferences() > 0;
    epoch.problem("the replication", differs ? "" : problem(parts.progress().lagMillis()));
    epoch.warning("write rate", warning(epoch.figures()));
  }

  /// @param position the revision of the copy, or 0 while it is loading
  void observe(long nanos, long source, long position) {
    if (position == 0) {
      samples.clear();
      return;
    }
    samples.add(new Sample(nanos, source, source - position));
    while (samples.size() > 1 && nanos - samples.get(1).nanos >= WINDOW.toNanos()) {
      samples.removeFirst();
    }
  }

  private long spanNanos() {
    return samples.isEmpty() ? 0 : samples.getLast().nanos - samples.getFirst().nanos;
  }

  /// The revisions per second. A burst in the first seconds is averaged over a whole window, too.
  long writeRate() {
    long revisions = samples.isEmpty() ? 0 : samples.getLast().source - samples.getFirst().source;
    return Math.round(Math.max(0, revisions) * 1e9 / Math.max(spanNanos(), WINDOW.toNanos()));
  }

  /// Returns an empty text if the copy keeps up, or will soon.
  String problem(long lagMillis) {
    if (spanNanos() < WINDOW.toNanos() || samples.getLast().backlog <= 0) {
      return "";
    } else if (lagMillis > WINDOW.toMillis()
        && samples.getLast().backlog >= samples.getFirst().backlog) {
      return "the copy lags by more than 10 s, and is not catching up. A switch or rollback needs a lower write rate";
    }
    return lagMillis > MAX_LAG.toMillis() ? "the copy lags by more than a minute" : "";
  }

  /// During reverse replication, the lag shows the real limit, so there is no warning.
  static String warning(ShadowReport report) {
    return report.getReversed() || report.getPeakWriteRate() <= WAY_BACK_LIMIT
        ? ""
        : "etcd has had up to %d writes per second, and reverse replication copies about %d. At that rate, a rollback needs a snapshot and a longer pause"
            .formatted(report.getPeakWriteRate(), WAY_BACK_LIMIT);
  }
}
