package io.concordkv.bench.soak;

import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.ParallelTasks;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.KvBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The program behind `make soak`. It repeats a [ChurnRound] and [TlsChurn] under [CheckedWrites],
/// and samples the members after each round. At last, it restores the scheduled backup into a new
/// member.
///
/// The exit code is 1 if a resource grows, a member ends, a call fails or a write is lost.
public final class SoakRun {
  /// The pause before a sample, in which members release the objects of the round.
  private static final Duration PAUSE = Duration.ofSeconds(10);

  private final Path launcher;
  private final Path directory = BenchCluster.directory("soak").normalize();

  private SoakRun(Path launcher) {
    this.launcher = launcher;
  }

  /// @param arguments the minutes, and the path of `bin/concord`
  public static void main(String[] arguments)
      throws IOException, InterruptedException, ExecutionException {
    var length = Duration.ofMinutes(Long.parseLong(arguments[0]));
    boolean level = new SoakRun(Path.of(arguments[1]).toRealPath()).run(length);
    System.exit(level ? 0 : 1);
  }

  private boolean run(Duration length)
      throws IOException, InterruptedException, ExecutionException {
    BenchCluster.deleteTree(directory);
    System.out.println("The chart, the samples and the logs are in " + directory);
    try (var cluster = new SoakCluster(launcher, directory.resolve("source"), BenchCluster.NODES);
        var root = cluster.asRoot("default")) {
      enableUsers(cluster);
      fillCache(root);
      cluster.run("backup", "schedule", "soak", "--every=2m", "--keep=5m", "--yes");
      var writes = new CheckedWrites(root);
      writes.start();
      var series = churn(cluster, root, writes, length);
      series.forEach(each -> System.out.println(each.verdict()));
      var expected = writes.finish();
      require(root, expected, "the cluster");
      cluster.run("backup", "status", "--wait=5m");
      // A running schedule could prune the repository during the restore.
      cluster.run("backup", "unschedule", "soak");
      restore(cluster.repository(), expected);
      return series.stream().noneMatch(ResourceSeries::grows);
    }
  }

  private static void enableUsers(SoakCluster cluster) throws IOException, InterruptedException {
    cluster.run("user", "add", "root", "--no-password");
    cluster.run("auth", "enable");
  }

  /// The cache of recent pairs has up to four pairs of 16,384 revisions. The checked writes alone
  /// would take half an hour to fill it, which looks like a leak.
  private static void fillCache(ConcordClient root) {
    var batch = new KvBatch();
    List.of("a", "b", "c", "d").forEach(key -> batch.put("warm-up/" + key, "v".repeat(300)));
    var request = batch.request();
    ParallelTasks.run(20_000, 64, _ -> root.kv().txn(request));
  }

  private List<ResourceSeries> churn(
      SoakCluster cluster, ConcordClient root, CheckedWrites writes, Duration length)
      throws IOException, InterruptedException, ExecutionException {
    var sampler = new ResourceSampler(cluster);
    var series = sampler.series();
    printRow("seconds", series.stream().map(each -> each.name));
    long startNanos = System.nanoTime();
    var elapsed = Duration.ZERO;
    for (int round = 1;
        round <= ResourceSeries.MIN_SAMPLES || elapsed.compareTo(length) < 0;
        round++) {
      new ChurnRound(cluster, root, round).run();
      TlsChurn.run(cluster);
      Thread.sleep(PAUSE);
      sampler.sample(writes.count() + (long) round * ChurnRound.WRITES);
      elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
      printRow(
          Long.toString(elapsed.toSeconds()),
          series.stream().map(each -> String.format(Locale.ROOT, "%.1f", each.samples.getLast())));
      Files.writeString(directory.resolve("soak.svg"), SoakChart.draw(series));
    }
    return series;
  }

  private void printRow(String first, Stream<String> cells) throws IOException {
    var row = cells.collect(Collectors.joining(",", first + ",", "\n"));
    System.out.print(row);
    Files.writeString(
        directory.resolve("soak.csv"), row, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  private void restore(String repository, Map<String, String> expected)
      throws IOException, InterruptedException {
    try (var target = new SoakCluster(launcher, directory.resolve("restored"), 1);
        var root = target.asRoot("default")) {
      target.run("backup", "restore", repository);
      require(root, expected, "the restored backup");
    }
  }

  private static void require(ConcordClient client, Map<String, String> expected, String place) {
    if (!CheckedWrites.read(client).equals(expected)) {
      throw new IllegalStateException(place + " differs from the acknowledged writes");
    }
    System.out.println(place + " has the acknowledged values of all " + expected.size() + " keys");
  }
}
