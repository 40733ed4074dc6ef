package io.concordkv.sim.store;

import io.concordkv.sim.engine.EngineSim;
import java.util.List;

/// Simulates embedded stores with many seeds: `StoreSim SEEDS [ENGINE]`, as [EngineSim].
public final class StoreSim {
  /// Coverage marks that many seeds together should reach.
  public static final List<String> LANDMARKS =
      List.of(
          "embedded/kept",
          "store/again",
          "store/backup-files",
          "store/backup-full",
          "store/backup-log",
          "store/closed-meanwhile",
          "store/conflict",
          "store/copy-refused",
          "store/gave-way",
          "store/join-refused",
          "store/lock-timeout",
          "store/refused",
          "store/restored",
          "store/restored-with-archive");

  private StoreSim() {}

  public static void main(String[] arguments) throws InterruptedException {
    EngineSim.main(
        arguments,
        new EngineSim.Swarm("store", "make sim-stores", LANDMARKS, StoreRun::run, StoreRun::tell));
  }
}
