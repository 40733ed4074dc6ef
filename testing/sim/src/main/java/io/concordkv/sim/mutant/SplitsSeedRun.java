package io.concordkv.sim.mutant;

import io.concordkv.sim.SimRun;
import io.concordkv.sim.cluster.RunSetup;
import io.concordkv.sim.cluster.SwarmToggle;
import java.time.Duration;
import java.util.function.BiFunction;

/// Runs one seed of a mutant with splits of shards and leases over them.
public final class SplitsSeedRun implements BiFunction<Long, Long, SeedResult> {
  public SplitsSeedRun() {}

  @Override
  public SeedResult apply(Long seed, Long seconds) {
    var setup =
        RunSetup.of(seed, 0, Duration.ofSeconds(seconds))
            .with(SwarmToggle.KEYSPACES)
            .with(SwarmToggle.SPLITS);
    return SeedRun.fate(SimRun.run(setup));
  }
}
