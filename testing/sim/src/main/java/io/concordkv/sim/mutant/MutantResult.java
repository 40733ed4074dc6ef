package io.concordkv.sim.mutant;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Result of the swarm test for one mutant. The test ends at the first seed that detects the
/// mutant.
///
/// @param seeds number of seeds run
/// @param virtualNanos simulated time of all seeds, in nanoseconds
/// @param kill result of the detecting seed; null if the mutant survived
record MutantResult(
    String name, long seeds, long virtualNanos, long wallNanos, @Nullable SeedResult kill) {
  static final String HEAD =
      """
      | mutant | killed by | seeds | simulated hours | seconds |
      |---|---|---|---|---|\
      """;

  static MutantResult run(String name, MutatedSimulator world, SeedRange seeds) {
    long began = System.nanoTime();
    long virtualNanos = 0;
    for (long seed = seeds.first(); seed <= seeds.last(); seed++) {
      var fate = world.run(seed, seeds.seconds());
      virtualNanos += fate.virtualNanos();
      if (fate.noticed()) {
        long count = seed - seeds.first() + 1;
        return new MutantResult(name, count, virtualNanos, System.nanoTime() - began, fate);
      }
    }
    return new MutantResult(name, seeds.count(), virtualNanos, System.nanoTime() - began, null);
  }

  boolean survived() {
    return kill == null;
  }

  String line() {
    return String.format(
        Locale.ROOT,
        "| %s | %s | %d | %.2f | %.1f |",
        name,
        kill == null ? "**survived**" : kill.check(),
        seeds,
        virtualNanos / 3.6e12,
        wallNanos / 1e9);
  }
}
