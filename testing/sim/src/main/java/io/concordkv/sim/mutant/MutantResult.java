package io.concordkv.sim.mutant;

import java.util.Locale;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Result of the swarm test for one mutant. The test ends at the first seed that detects the
/// mutant.
///
/// @param lastSeed the detecting seed, unless the mutant survived
/// @param seeds number of seeds run
/// @param virtualNanos simulated time of all seeds, in nanoseconds
/// @param kill result of the detecting seed; null if the mutant survived
record MutantResult(
    String name,
    long lastSeed,
    long seeds,
    long virtualNanos,
    long wallNanos,
    @Nullable SeedResult kill) {
  static final String HEAD =
      """
      | mutant | killed by | seeds | simulated hours | seconds | last seed |
      |---|---|---|---|---|---|\
      """;

  /// @param simulator runs a seed with the mutant
  static MutantResult run(String name, LongFunction<SeedResult> simulator, LongStream seeds) {
    long began = System.nanoTime();
    long virtualNanos = 0;
    long count = 0;
    long seed = 0;
    SeedResult kill = null;
    for (var remaining = seeds.iterator(); kill == null && remaining.hasNext(); count++) {
      seed = remaining.nextLong();
      var result = simulator.apply(seed);
      virtualNanos += result.virtualNanos();
      kill = result.noticed() ? result : null;
    }
    return new MutantResult(name, seed, count, virtualNanos, System.nanoTime() - began, kill);
  }

  boolean survived() {
    return kill == null;
  }

  String line() {
    return String.format(
        Locale.ROOT,
        "| %s | %s | %d | %.2f | %.1f | %d |",
        name,
        kill == null ? "**survived**" : kill.check(),
        seeds,
        virtualNanos / 3.6e12,
        wallNanos / 1e9,
        lastSeed);
  }
}
