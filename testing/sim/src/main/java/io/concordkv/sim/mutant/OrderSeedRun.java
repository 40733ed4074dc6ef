package io.concordkv.sim.mutant;

import io.concordkv.sim.SimRun;
import io.concordkv.sim.cluster.RunSetup;
import io.concordkv.sim.cluster.SwarmToggle;
import java.time.Duration;
import java.util.function.BiFunction;

/// Runs one seed of a mutant with a keyspace that has a sequencer.
public final class OrderSeedRun implements BiFunction<Long, Long, SeedResult> {
  public OrderSeedRun() {}

  @Override
  public SeedResult apply(Long seed, Long seconds) {
    var setup =
        RunSetup.of(seed, 0, Duration.ofSeconds(seconds))
            .with(SwarmToggle.KEYSPACES)
            .with(SwarmToggle.ORDER);
    return SeedRun.fate(SimRun.run(setup));
  }
}
