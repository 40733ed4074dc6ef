package io.concordkv.sim.mutant;

import io.concordkv.sim.shadow.ShadowRun;
import java.util.function.BiFunction;

/// Runs one seed of a migration from etcd. Internal.
public final class ShadowSeedRun implements BiFunction<Long, Long, SeedResult> {
  public ShadowSeedRun() {}

  @Override
  public SeedResult apply(Long seed, Long seconds) {
    return EngineSeedRun.fate(ShadowRun.run(seed, _ -> {}));
  }
}
