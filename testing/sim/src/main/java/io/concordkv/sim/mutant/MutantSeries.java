package io.concordkv.sim.mutant;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Runs the swarm tests against every mutant: `MutantSeries SEEDS SECONDS [ROWS [THREADS]]`. SEEDS
/// is a range like 1-200. SECONDS is the duration of the fault injection for each seed. ROWS lists
/// rows or names, like R1,R4; without it, all mutants run that do not name a test class.
///
/// The exit status is 1 if ROWS selects no mutant, if one survives, or if the seed that noticed one
/// also fails without it.
public final class MutantSeries {
  private final PrintStream out;
  private final SeedRange seeds;
  private final Function<MutantPatch, BiFunction<Long, Long, SeedResult>> newSimulator;
  private final ControlRuns controls;

  /// @param newSimulator plants a bug, and returns a function from a seed and its seconds of faults
  ///   to the result
  MutantSeries(
      PrintStream out,
      SeedRange seeds,
      Function<MutantPatch, BiFunction<Long, Long, SeedResult>> newSimulator,
      ControlRuns controls) {
    this.out = out;
    this.seeds = seeds;
    this.newSimulator = newSimulator;
    this.controls = controls;
  }

  public static void main(String[] arguments) throws InterruptedException {
    var root = Path.of(System.getProperty("concord.root", "."));
    var seeds = SeedRange.of(arguments[0], Long.parseLong(arguments[1]));
    var rows = arguments.length > 2 ? List.of(arguments[2].split(",")) : List.of("");
    int threads =
        arguments.length > 3
            ? Integer.parseInt(arguments[3])
            : Runtime.getRuntime().availableProcessors();
    var patches =
        MutantPatch.all(root.resolve("testing/sim/mutants")).stream()
            .filter(patch -> rows.contains("") ? patch.test().isEmpty() : wanted(patch, rows))
            .toList();
    var compiler = new MemoryCompiler();
    var series =
        new MutantSeries(
            System.out,
            seeds,
            patch ->
                new MutatedSimulator(compiler.compile(patch.mutated(root)), patch.swarm())::run,
            new ControlRuns(swarm -> new MutatedSimulator(Map.of(), swarm)::run));
    System.exit(series.run(patches, threads) ? 0 : 1);
  }

  private static boolean wanted(MutantPatch patch, List<String> rows) {
    return rows.contains(patch.row()) || rows.contains(patch.name());
  }

  /// Returns whether there are mutants, and each was noticed by a seed that passes without it.
  boolean run(List<MutantPatch> patches, int threads) throws InterruptedException {
    try (var pool = Executors.newFixedThreadPool(threads)) {
      out.println(MutantResult.HEAD);
      var trials = new ArrayList<Future<MutantResult>>();
      for (var patch : patches) {
        trials.add(pool.submit(() -> trial(patch)));
      }
      int survivors = 0;
      for (var trial : trials) {
        survivors += get(trial).survived() ? 1 : 0;
      }
      controls.alarms().forEach(alarm -> out.println("an alarm without a mutant: " + alarm));
      out.printf("%d mutants, %d survived%n", patches.size(), survivors);
      return !patches.isEmpty() && controls.alarms().isEmpty() && survivors == 0;
    }
  }

  private MutantResult trial(MutantPatch patch) {
    var simulator = newSimulator.apply(patch);
    var trial =
        MutantResult.run(
            patch.name(), seed -> simulator.apply(seed, seeds.seconds()), patch.seeds(seeds));
    if (!trial.survived() && !controls.passes(patch.swarm(), trial.lastSeed(), seeds.seconds())) {
      out.println("the seed that noticed " + patch.name() + " also fails without it");
    }
    out.println(trial.line());
    return trial;
  }

  private static MutantResult get(Future<MutantResult> future) throws InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException("a trial ended without a result", e.getCause());
    }
  }
}
