package io.concordkv.bench.kubernetes;

import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.BenchVariables;
import io.concordkv.bench.ClusterAccess;
import io.concordkv.bench.report.TablePrinter;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyspacesGrpc;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.BiConsumer;

/// Sends the requests of Kubernetes to one member, and prints a table for each size.
///
/// Environment variables: ETCD (a program to measure beside this build), COUNT (the numbers of
/// pods: 15000,150000), BYTES (10,000 of a pod), RATE (1,100 writes a second), TARGETS (of
/// `default`, `keyspace` and `etcd`), MINUTES (of a steady load), COMPACT_MINUTES (5), FREE_SECONDS
/// (120 to wait for the disk), FLAGS (of the servers), BENCH_DIR.
public final class KubernetesBench {
  private static final String KEYSPACE = "keyspace";
  private static final String ETCD = "etcd";

  private KubernetesBench() {}

  public static void main(String[] arguments) throws IOException {
    var etcd = BenchVariables.etcd();
    var known = etcd == null ? List.of("default", KEYSPACE) : List.of("default", KEYSPACE, ETCD);
    var targets = list("TARGETS", String.join(",", known));
    var counts = list("COUNT", "15000,150000");
    if (!known.containsAll(targets)
        || !counts.stream().allMatch(each -> each.matches("[1-9]\\d{2,7}"))) {
      System.err.println("bench: TARGETS takes " + known + ", and COUNT numbers from 100 on");
      System.exit(2);
    }
    var table = new TablePrinter(System.out);
    for (var count : counts) {
      var rows = new LinkedHashMap<String, List<Double>>();
      for (var target : targets) {
        var binary =
            target.equals(ETCD)
                ? Objects.requireNonNull(etcd)
                : BenchCluster.root().resolve("bin/etcd");
        measure(
            target,
            binary,
            Integer.parseInt(count),
            (name, value) -> {
              System.err.printf(Locale.ROOT, "%s, %s pods, %s: %.1f%n", target, count, name, value);
              rows.computeIfAbsent(name, _ -> new ArrayList<>()).add(value);
            });
      }
      rows.forEach((name, values) -> {
        table.text(count + " pods", name);
        for (int i = 0; i < targets.size(); i++) {
          table.number(targets.get(i), i < values.size() ? values.get(i) : Double.NaN);
        }
        table.endRow();
      });
    }
    System.exit(0);
  }

  private static List<String> list(String variable, String fallback) {
    var text = System.getenv().getOrDefault(variable, "").strip();
    return List.of((text.isEmpty() ? fallback : text).split("[, ]+", -1));
  }

  private static void measure(
      String target, Path binary, int count, BiConsumer<String, Double> report) throws IOException {
    var directory = BenchCluster.directory("kubernetes");
    try (var cluster = BenchCluster.launch(target, binary, directory, 1, ClusterAccess.OPEN);
        var channels = cluster.connect(2)) {
      cluster.awaitHealthy();
      var keyspace = target.equals(KEYSPACE) ? KEYSPACE : "default";
      if (target.equals(KEYSPACE)) {
        var _ =
            KeyspacesGrpc.newBlockingStub(channels.get(0))
                .create(CreateKeyspaceRequest.newBuilder().setName(KEYSPACE).build());
      }
      var run =
          new KubernetesRun(
              cluster,
              directory,
              channels.in(keyspace, 0),
              channels.in(keyspace, 1),
              count,
              report);
      run.run(BenchVariables.number("MINUTES", 0));
      run.restart();
      // etcd frees its file only on `defrag`.
      run.free(target.equals(ETCD) ? 0 : BenchVariables.number("FREE_SECONDS", 120));
    }
    BenchCluster.deleteTree(directory);
  }
}
