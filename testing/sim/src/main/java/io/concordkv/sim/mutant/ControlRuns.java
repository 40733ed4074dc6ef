package io.concordkv.sim.mutant;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Runs the seeds that noticed mutants again with the unchanged code, each of them once. An alarm
/// counts only if its seed passes there. Thread-safe.
final class ControlRuns {
  private record Run(SwarmKind swarm, long seed, long seconds) {}

  private final Function<SwarmKind, BiFunction<Long, Long, SeedResult>> newSimulator;
  private final Map<SwarmKind, BiFunction<Long, Long, SeedResult>> simulators =
      new ConcurrentHashMap<>();
  private final Map<Run, SeedResult> results = new ConcurrentHashMap<>();

  /// @param newSimulator creates a function from a seed and its seconds of faults to the result
  ControlRuns(Function<SwarmKind, BiFunction<Long, Long, SeedResult>> newSimulator) {
    this.newSimulator = newSimulator;
  }

  boolean passes(SwarmKind swarm, long seed, long seconds) {
    var simulator = simulators.computeIfAbsent(swarm, newSimulator);
    return !results
        .computeIfAbsent(new Run(swarm, seed, seconds), _ -> simulator.apply(seed, seconds))
        .noticed();
  }

  /// Describes the runs that failed.
  List<String> alarms() {
    return results.entrySet().stream()
        .filter(entry -> entry.getValue().noticed())
        .map(entry -> entry.getKey() + ": " + entry.getValue())
        .sorted()
        .toList();
  }
}
