package io.concordkv.sim.mutant;

import io.concordkv.sim.store.StoreRun;
import java.util.function.BiFunction;

/// Runs one seed of the embedded store swarm.
public final class StoreSeedRun implements BiFunction<Long, Long, SeedResult> {
  public StoreSeedRun() {}

  @Override
  public SeedResult apply(Long seed, Long seconds) {
    return EngineSeedRun.fate(StoreRun.run(seed, null));
  }
}
