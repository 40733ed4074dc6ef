package io.concordkv.sim;

import io.concordkv.sim.mark.CoverageMarks;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Totals and speed of many runs.
final class RunTotals {
  /// Minimum number of faults per seed for a meaningful test.
  private static final int ENOUGH_FAULTS = 10;

  private static final int ENOUGH_ELECTIONS = 3;

  /// Number of seeds after which every coverage mark should have been reached.
  private static final int ENOUGH_SEEDS = 1000;

  private final long began = System.nanoTime();
  private long virtualNanos;
  private long faults;
  private long elections;
  private long commits;
  private long calls;
  private long events;
  private final TreeSet<String> marks = new TreeSet<>();
  private int done;
  private int troubled;
  private int failed;
  private int undecided;

  void add(SimReport report) {
    done++;
    virtualNanos += report.virtualNanos();
    faults += report.faults();
    elections += report.elections();
    commits += report.commits();
    calls += report.calls();
    events += report.events();
    marks.addAll(report.marks());
    undecided += report.decided() ? 0 : 1;
    failed += report.failed() ? 1 : 0;
    boolean enough = report.faults() >= ENOUGH_FAULTS && report.elections() >= ENOUGH_ELECTIONS;
    troubled += enough ? 1 : 0;
  }

  void fail() {
    failed++;
  }

  int failed() {
    return failed;
  }

  /// Coverage marks that no run has reached; null before [#ENOUGH_SEEDS] runs.
  @Nullable List<String> missingMarks() {
    var expected = Stream.concat(CoverageMarks.ALL.stream(), CoverageMarks.OF_SHARDS.stream());
    return done < ENOUGH_SEEDS ? null : expected.filter(mark -> !marks.contains(mark)).toList();
  }

  @Override
  public String toString() {
    double minutes = (System.nanoTime() - began) / 60e9;
    return String.format(
        Locale.ROOT,
        "%d seeds (%d with at least %d faults and %d elections), %d failed, %d with calls too hard"
            + " to judge; per minute: %.0f seeds, %.2f cluster-hours, %.0f faults, %.0f elections,"
            + " %.0f commits, %.0f calls, %.2f million events",
        done,
        troubled,
        ENOUGH_FAULTS,
        ENOUGH_ELECTIONS,
        failed,
        undecided,
        done / minutes,
        virtualNanos / 3.6e12 / minutes,
        faults / minutes,
        elections / minutes,
        commits / minutes,
        calls / minutes,
        events / 1e6 / minutes);
  }
}
