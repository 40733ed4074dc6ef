package io.concordkv.bench;

import io.concordkv.base.Check;
import io.concordkv.bench.report.TablePrinter;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.transaction.Transaction;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Function;

/// Measures transfers, hot keys and a counter through the Java client, on three members.
///
/// On etcd, the blocks run as in its STM: the client repeats them, and its callers take no turns.
///
/// Environment variables: ETCD and BEFORE (an etcd, and the `bin/etcd` of another build, to measure
/// beside this one), SECONDS_PER (5 seconds for each figure), PREPARE_COUNT (30,000 transfers
/// before), BENCH_DIR.
final class ContentionBench {
  private static final int SHARDS = 12;

  private final TablePrinter table = new TablePrinter(System.out);
  private final int seconds = BenchVariables.number("SECONDS_PER", 5);
  private final int prepareCount = BenchVariables.number("PREPARE_COUNT", 30_000);

  /// @param transact commits a block
  /// @param adds whether the servers have atomic adds
  private record Target(
      String name,
      BenchCluster cluster,
      ConcordClient client,
      Consumer<Function<Transaction, Long>> transact,
      boolean adds) {}

  void run() throws IOException {
    var etcd = BenchVariables.etcd();
    var before = System.getenv().getOrDefault("BEFORE", "");
    if (etcd != null) {
      try (var cluster = start("etcd", etcd);
          var client = ConcordClient.open(options(cluster))) {
        measure(new Target("etcd", cluster, client, client::transact, false));
      }
    }
    if (!before.isEmpty()) {
      measureBuild("earlier build", Path.of(before).toAbsolutePath(), false);
    }
    measureBuild("ConcordKV", BenchCluster.root().resolve("bin/etcd"), true);
  }

  private static BenchCluster start(String name, Path binary) {
    return BenchCluster.start(
        name, binary, BenchCluster.directory("contention"), ClusterAccess.OPEN);
  }

  private static ClientOptions options(BenchCluster cluster) {
    return ClientOptions.of(cluster.endpoints().split(",", -1));
  }

  private void measureBuild(String name, Path binary, boolean adds) {
    try (var cluster = start("concordkv", binary);
        var plain = ConcordClient.open(options(cluster))) {
      measure(new Target(name, cluster, plain, plain::transact, adds));
      var _ =
          plain
              .keyspaces()
              .createSharded(
                  "bank",
                  KeyspaceSettings.getDefaultInstance(),
                  SHARDS,
                  Partitioning.getDefaultInstance());
      try (var sharded = ConcordClient.open(options(cluster).withKeyspace("bank"))) {
        measure(
            new Target(
                name + ", " + SHARDS + " shards", cluster, sharded, sharded::transact, adds));
      }
    }
  }

  private void measure(Target target) {
    Runnable transfer =
        () -> target.transact.accept(BankCalls.transfer(BankCalls.account(), BankCalls.account()));
    for (double done = 0; done < prepareCount; ) {
      double rate = SteadyLoad.measure(target.cluster.processIds(), 100, 0, 3, transfer).rate();
      Check.that(rate > 0, "the warm-up makes progress");
      done += 3 * rate;
    }
    row(target, "transfers", 100, transfer);
    row(target, "transfers, 600 callers", 600, transfer);
    row(
        target,
        "two hot keys",
        32,
        () ->
            target.transact.accept(
                ThreadLocalRandom.current().nextBoolean()
                    ? BankCalls.transfer("a", "b")
                    : BankCalls.transfer("b", "a")));
    row(
        target,
        "counter",
        32,
        () -> target.transact.accept(tx -> BankCalls.change(tx, "counter", 1)));
    if (target.adds) {
      row(
          target,
          "transfers with `add`",
          100,
          () ->
              target.transact.accept(
                  BankCalls.transferByAdds(BankCalls.account(), BankCalls.account())));
      row(target, "counter with `add`", 32, () -> target.client.kv().add("counter", 1));
    }
  }

  private void row(Target target, String load, int callers, Runnable operation) {
    var result =
        SteadyLoad.measure(target.cluster.processIds(), callers, seconds / 2.0, seconds, operation);
    table
        .text("system", target.name)
        .text("load", load)
        .number("per second", result.rate(), 0)
        .number("CPU time of the members, ms", result.cpuMillis(), 2)
        .number("slowest, ms", result.slowestMillis(), 0)
        .count("gave up", result.failed())
        .endRow();
  }
}
