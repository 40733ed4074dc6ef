package io.concordkv.bench;

import io.concordkv.bench.process.ScrapedMetrics;
import io.concordkv.bench.process.ThreadTimes;
import io.concordkv.tls.TlsSettings;
import java.net.URI;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The costs of one call in a cluster, as the mean of a run.
///
/// @param busiestMicros CPU time of the busiest member, without its JIT compilers
/// @param totalMicros the same for all members together
/// @param compilerShare the part of the members' CPU time that their JIT compilers took
/// @param counts the growth of [#COUNTERS] on all members together
record CallCosts(
    double busiestMicros, double totalMicros, double compilerShare, List<Double> counts) {
  static final List<String> COUNTERS =
      List.of(
          "concordkv_server_proxied_calls_total",
          "concordkv_peer_sent_frames_total",
          "concordkv_node_log_records_total",
          "concordkv_node_engine_writes_total");

  /// @param members the number of the cluster's first members that take part
  /// @param load returns its number of calls
  static CallCosts measure(BenchCluster cluster, int members, LongSupplier load) {
    var processes = cluster.processIds().subList(0, members);
    var countsBefore = counts(cluster, members);
    var before = processes.stream().map(ThreadTimes::of).toList();
    double calls = load.getAsLong();
    var after = processes.stream().map(ThreadTimes::of).toList();
    var countsAfter = counts(cluster, members);
    var work =
        IntStream.range(0, members)
            .mapToLong(i -> after.get(i).workNanosSince(before.get(i)))
            .summaryStatistics();
    double compiling =
        IntStream.range(0, members)
            .mapToDouble(i -> after.get(i).compilerNanosSince(before.get(i)))
            .sum();
    return new CallCosts(
        work.getMax() / 1e3 / calls,
        work.getSum() / 1e3 / calls,
        compiling / (compiling + work.getSum()),
        IntStream.range(0, COUNTERS.size())
            .mapToObj(i -> (countsAfter.get(i) - countsBefore.get(i)) / calls)
            .toList());
  }

  private static List<Double> counts(BenchCluster cluster, int members) {
    var pages =
        Stream.of(cluster.endpoints().split(",", -1))
            .limit(members)
            .map(url -> ScrapedMetrics.page(URI.create(url), TlsSettings.DEFAULT))
            .toList();
    return COUNTERS.stream()
        .map(name -> pages.stream().mapToDouble(page -> ScrapedMetrics.value(page, name)).sum())
        .toList();
  }
}
