package io.concordkv.sim.mutant;

import io.concordkv.sim.engine.EngineReport;
import io.concordkv.sim.engine.EngineRun;
import java.util.function.BiFunction;

/// Runs one seed of the engine swarm. This is the entry point of a [MutatedSimulator] for that
/// swarm.
public final class EngineSeedRun implements BiFunction<Long, Long, SeedResult> {
  public EngineSeedRun() {}

  /// Runs `seed`. `seconds` is ignored, because it applies to clusters only.
  @Override
  public SeedResult apply(Long seed, Long seconds) {
    return fate(EngineRun.run(seed, null));
  }

  static SeedResult fate(EngineReport report) {
    var violation = report.violation();
    var check = violation == null ? "" : violation.check();
    var what = violation == null ? "" : String.valueOf(violation.getMessage());
    return new SeedResult(
        report.virtualNanos(),
        report.faults(),
        0,
        report.trace(),
        check,
        what.substring(Math.min(what.length(), check.length() + 2)));
  }
}
