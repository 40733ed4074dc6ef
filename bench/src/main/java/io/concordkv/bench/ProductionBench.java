package io.concordkv.bench;

import io.concordkv.bench.report.Medians;
import io.concordkv.bench.report.TablePrinter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Compares clusters with mutual TLS and values of 2 KiB. docs/internals/cluster-benchmarks.md has
/// the method.
///
/// Environment variables: ETCD and BEFORE (the programs to compare with), OURS, ROUNDS (2), STEPS
/// (all of [ProductionRun.Step]) and BENCH_DIR.
final class ProductionBench {
  private final List<FirstMinute.Target> targets = new ArrayList<>();

  /// The values of all rounds, by row and system.
  private final Map<String, Map<String, List<Double>>> figures = new LinkedHashMap<>();

  private ProductionBench() {}

  public static void main(String[] arguments) throws IOException, GeneralSecurityException {
    try {
      new ProductionBench().run();
    } catch (IllegalArgumentException mistake) {
      System.err.println("bench: " + mistake.getMessage());
      System.exit(2);
    }
  }

  private void addTarget(String name, String path) {
    if (path.isEmpty()) {
      return;
    }
    var program = Path.of(path).toAbsolutePath();
    if (!Files.isRegularFile(program) || !Files.isExecutable(program)) {
      throw new IllegalArgumentException(path + " is not a program");
    }
    var version = BenchCluster.version(program);
    if (name.equals("etcd") && version.contains("Concord")) {
      throw new IllegalArgumentException(
          "ETCD is ConcordKV itself: name another build with BEFORE");
    }
    System.err.println(name + ": " + version.replaceAll("\\R", ", "));
    targets.add(new FirstMinute.Target(name, program));
  }

  private void run() throws IOException, GeneralSecurityException {
    var steps = ProductionRun.Step.parse(BenchVariables.text("STEPS", ""));
    int rounds = BenchVariables.number("ROUNDS", 2);
    if (rounds < 1) {
      throw new IllegalArgumentException("ROUNDS must be at least 1");
    }
    addTarget("ConcordKV", BenchVariables.text("OURS", BenchCluster.root() + "/bin/etcd"));
    addTarget("etcd", BenchVariables.text("ETCD", ""));
    addTarget("before", BenchVariables.text("BEFORE", ""));
    var certificates = BenchCertificates.write(BenchCluster.directory("certificates"));
    ProductionRun.warmUpClient(targets.getFirst(), certificates);
    for (int round = 0; round < rounds; round++) {
      for (var target : round % 2 == 0 ? targets : targets.reversed()) {
        ProductionRun.measure(
            target, certificates, steps, (row, value) -> add(row, target.name(), value));
      }
    }
    print();
  }

  private void add(String row, String system, double value) {
    figures
        .computeIfAbsent(row, _ -> new LinkedHashMap<>())
        .computeIfAbsent(system, _ -> new ArrayList<>())
        .add(value);
    System.err.printf(Locale.ROOT, "%s: %s: %.1f%n", system, row, value);
  }

  private void print() {
    var names = targets.stream().map(FirstMinute.Target::name).toList();
    var table = new TablePrinter(System.out);
    figures.forEach((row, systems) -> {
      var medians = systems.values().stream().map(Medians::of).toList();
      table.text("lower is better", row);
      for (int i = 0; i < names.size(); i++) {
        table.number(names.get(i), medians.get(i));
      }
      for (int i = 1; i < names.size(); i++) {
        table.number("ratio to " + names.get(i), medians.getFirst() / medians.get(i), 2);
      }
      table.endRow();
    });
  }
}
