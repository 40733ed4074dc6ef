package io.concordkv.sim.mutant;

import io.concordkv.sim.standby.StandbyRun;
import java.util.function.BiFunction;

/// Runs one seed of the swarm with two clusters.
public final class StandbySeedRun implements BiFunction<Long, Long, SeedResult> {
  public StandbySeedRun() {}

  @Override
  public SeedResult apply(Long seed, Long seconds) {
    return EngineSeedRun.fate(StandbyRun.run(seed, _ -> {}));
  }
}
