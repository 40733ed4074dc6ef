package io.concordkv.sim.mutant;

import io.concordkv.sim.SimRun;
import io.concordkv.sim.cluster.RunSetup;
import java.util.List;
import java.util.function.BiFunction;

/// Runs one seed of a mutant with keyspaces, transactions, a schedule of backups and restores.
public final class BackupsSeedRun implements BiFunction<Long, Long, SeedResult> {
  public BackupsSeedRun() {}

  @Override
  public SeedResult apply(Long seed, Long seconds) {
    return SeedRun.fate(
        SimRun.run(
            RunSetup.parse(
                seed, List.of("SECONDS=" + seconds, "ON=keyspaces,transactions,backups"))));
  }
}
