package io.concordkv.sim.check;

import io.concordkv.node.api.HistoryRetention;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.model.ReplayStep;
import io.concordkv.sim.violation.Violation;

/// Checks that an automatic compaction leaves the history readable that the settings promise.
public final class RetentionCheck {
  public static final String KEPT = "retention.kept";

  private static final long MILLION = 1_000_000;

  private final ModelReplay replay;
  private final HistoryRetention retention;
  private final long clockRate;

  /// @param clockRate the rate by which a clock may run fast, in parts per million
  public RetentionCheck(ModelReplay replay, HistoryRetention retention, long clockRate) {
    this.replay = replay;
    this.retention = retention;
    this.clockRate = clockRate;
  }

  /// Whether there are automatic compactions.
  boolean compacts() {
    return !(retention instanceof HistoryRetention.All);
  }

  /// Checks the compaction to `revision` by the entry `step`, which no client requested.
  void compacted(ReplayStep step, long revision) {
    boolean kept =
        switch (retention) {
          case HistoryRetention.All _ -> false;
          case HistoryRetention.Revisions keep -> revision <= step.revision() - keep.count();
          case HistoryRetention.Period(var period) -> {
            long nanos = period.toNanos();
            yield revision <= revisionAt(step.nanos() - nanos + nanos / MILLION * clockRate);
          }
        };
    Violation.unless(
        kept, KEPT, () -> "compacted to " + revision + " in spite of " + retention + ": " + step);
  }

  /// The newest revision that was committed at `nanos`.
  private long revisionAt(long nanos) {
    long revision = replay.model().revision();
    while (revision > 1 && replay.stepOfRevision(revision).nanos() > nanos) {
      revision--;
    }
    return revision;
  }
}
