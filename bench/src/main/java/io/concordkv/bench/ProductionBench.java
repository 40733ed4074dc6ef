package io.concordkv.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Compares clusters with mutual TLS and values of 2 KiB. docs/benchmarks.md has the method.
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

  private static String variable(String name, String fallback) {
    var text = System.getenv().getOrDefault(name, "");
    return text.isEmpty() ? fallback : text;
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
    var steps = ProductionRun.Step.parse(variable("STEPS", ""));
    int rounds = BenchVariables.number("ROUNDS", 2);
    if (rounds < 1) {
      throw new IllegalArgumentException("ROUNDS must be at least 1");
    }
    addTarget("ConcordKV", variable("OURS", BenchCluster.root() + "/bin/etcd"));
    addTarget("etcd", variable("ETCD", ""));
    addTarget("before", variable("BEFORE", ""));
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
    var ratios = names.stream().skip(1).map(name -> "ratio to " + name);
    printRow("lower is better", Stream.concat(names.stream(), ratios));
    System.out.println("|---|" + "---:|".repeat(2 * names.size() - 1));
    figures.forEach((row, systems) -> {
      var medians = systems.values().stream().map(FirstMinute::median).toList();
      printRow(
          row,
          Stream.concat(
              medians.stream()
                  .map(each -> String.format(Locale.ROOT, each < 100 ? "%.1f" : "%,.0f", each)),
              medians.stream()
                  .skip(1)
                  .map(each ->
                      each == 0
                          ? ""
                          : String.format(Locale.ROOT, "%.2f", medians.getFirst() / each))));
    });
  }

  private static void printRow(String label, Stream<String> cells) {
    System.out.println("| " + label + cells.collect(Collectors.joining(" | ", " | ", " |")));
  }
}
