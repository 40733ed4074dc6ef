package io.concordkv.sim.mutant;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;

/// A copy of the simulator in which some classes are replaced.
final class MutatedSimulator {
  /// Real-time limit of a seed. A longer run means an endless loop, even on a busy machine.
  private static final Duration STUCK = Duration.ofMinutes(2);

  private final BiFunction<Long, Long, SeedResult> run;

  /// @param mutated replaced classes by name; empty for the unchanged code
  MutatedSimulator(Map<String, byte[]> mutated, SwarmKind swarm) {
    run = make(new MutantLoader(mutated), swarm);
  }

  @SuppressWarnings("unchecked")
  private static BiFunction<Long, Long, SeedResult> make(ClassLoader loader, SwarmKind swarm) {
    try {
      return (BiFunction<Long, Long, SeedResult>)
          loader.loadClass(swarm.runs()).getConstructor().newInstance();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("a world begins with the class that runs seeds", e);
    }
  }

  /// Runs `seed` with `seconds` seconds of chaos. A seed that exceeds the real-time limit counts as
  /// detected, because a user would notice the hang.
  SeedResult run(long seed, long seconds) {
    var fate = new AtomicReference<SeedResult>();
    var thread =
        Thread.ofPlatform()
            .name("seed " + seed)
            .daemon()
            .unstarted(() -> fate.set(attempt(seed, seconds)));
    thread.start();
    try {
      boolean _ = thread.join(STUCK);
    } catch (InterruptedException e) {
      throw new IllegalStateException("a run was interrupted", e);
    }
    var ended = fate.get();
    return ended != null
        ? ended
        : new SeedResult(
            0, 0, 0, 0, "stuck", "no end after " + STUCK.toSeconds() + " s of real time");
  }

  private SeedResult attempt(long seed, long seconds) {
    try {
      return run.apply(seed, seconds);
    } catch (RuntimeException | Error escaped) {
      return new SeedResult(0, 0, 0, 0, "simulator", escaped.toString());
    }
  }
}
