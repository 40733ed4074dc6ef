package io.concordkv.sim.mutant;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Runs the swarm tests against every mutant: `MutantSeries SEEDS SECONDS [ROWS [THREADS]]`. SEEDS
/// is a range like 1-200. SECONDS is the duration of the fault injection for each seed. ROWS lists
/// rows or names, like R1,R4 (if empty: all that do not name a test class).
///
/// The exit status is 1 if a mutant survives, or if the seed that noticed one also fails without
/// it.
public final class MutantSeries {
  private final PrintStream out;
  private final Path root;
  private final SeedRange seeds;
  private final MemoryCompiler compiler = new MemoryCompiler();

  private MutantSeries(PrintStream out, Path root, SeedRange seeds) {
    this.out = out;
    this.root = root;
    this.seeds = seeds;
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
    boolean good = new MutantSeries(System.out, root, seeds).run(patches, threads);
    System.exit(good ? 0 : 1);
  }

  private static boolean wanted(MutantPatch patch, List<String> rows) {
    return rows.contains(patch.row()) || rows.contains(patch.name());
  }

  private boolean run(List<MutantPatch> patches, int threads) throws InterruptedException {
    try (var pool = Executors.newFixedThreadPool(threads)) {
      out.println(MutantResult.HEAD);
      var controls = new ControlRuns(swarm -> new MutatedSimulator(Map.of(), swarm)::run);
      var trials = new ArrayList<Future<MutantResult>>();
      for (var patch : patches) {
        trials.add(pool.submit(() -> trial(patch, controls)));
      }
      int survivors = 0;
      for (var trial : trials) {
        survivors += get(trial).survived() ? 1 : 0;
      }
      controls.alarms().forEach(alarm -> out.println("an alarm without a mutant: " + alarm));
      out.printf("%d mutants, %d survived%n", patches.size(), survivors);
      return controls.alarms().isEmpty() && survivors == 0;
    }
  }

  private MutantResult trial(MutantPatch patch, ControlRuns controls) {
    var range = patch.swarm().of(seeds);
    var simulator = new MutatedSimulator(compile(patch), patch.swarm());
    var trial = MutantResult.run(patch.name(), simulator, range);
    if (!trial.survived()
        && !controls.passes(patch.swarm(), range.first() + trial.seeds() - 1, range.seconds())) {
      out.println("the seed that noticed " + patch.name() + " also fails without it");
    }
    out.println(trial.line());
    return trial;
  }

  /// Synchronized, because the compiler is not thread-safe.
  private synchronized Map<String, byte[]> compile(MutantPatch patch) {
    return compiler.compile(patch.mutated(root));
  }

  private static MutantResult get(Future<MutantResult> future) throws InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException("a trial ended without a result", e.getCause());
    }
  }
}
