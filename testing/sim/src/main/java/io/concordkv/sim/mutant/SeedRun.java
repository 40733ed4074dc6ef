package io.concordkv.sim.mutant;

import io.concordkv.sim.SimReport;
import io.concordkv.sim.SimRun;
import java.time.Duration;
import java.util.function.BiFunction;

/// Runs a cluster seed with the given seconds of chaos. The class loader of a mutant creates this
/// class by name.
public final class SeedRun implements BiFunction<Long, Long, SeedResult> {
  public SeedRun() {}

  @Override
  public SeedResult apply(Long seed, Long seconds) {
    return fate(SimRun.run(seed, 0, Duration.ofSeconds(seconds)));
  }

  static SeedResult fate(SimReport report) {
    var violation = report.violation();
    var check = violation == null ? "" : violation.check();
    var what = violation == null ? "" : String.valueOf(violation.getMessage());
    return new SeedResult(
        report.virtualNanos(),
        report.faults(),
        report.elections(),
        report.trace(),
        check,
        what.substring(Math.min(what.length(), check.length() + 2)));
  }
}
