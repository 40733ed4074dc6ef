package io.concordkv.sim.mutant;

import io.concordkv.sim.SimRun;
import io.concordkv.sim.cluster.RunSetup;
import io.concordkv.sim.cluster.SwarmToggle;
import java.time.Duration;
import java.util.function.BiFunction;

/// Runs one seed of a mutant with keyspaces and datacenters.
public final class SitesSeedRun implements BiFunction<Long, Long, SeedResult> {
  public SitesSeedRun() {}

  @Override
  public SeedResult apply(Long seed, Long seconds) {
    return SeedRun.fate(
        SimRun.run(
            RunSetup.of(seed, 0, Duration.ofSeconds(seconds))
                .with(SwarmToggle.KEYSPACES)
                .with(SwarmToggle.SITES)));
  }
}
