package io.concordkv.bench.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.BenchVariables;
import io.concordkv.bench.ClusterAccess;
import io.concordkv.bench.ParallelTasks;
import io.concordkv.bench.report.TablePrinter;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Measures a shadow of etcd, with three members on each side. docs/internals/cluster-benchmarks.md
/// has the method.
///
/// Environment variables: ETCD (the program), RATE (1,000 puts a second), SECONDS_PER (8 for each
/// figure), ROUNDS (3 for the CPU time), COUNT (20000,200000 keys at a switch), BENCH_DIR, and ONLY
/// (`forward`, `back` or `snapshot`).
public final class ShadowBench {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final int LEASES = 5000;
  private static final TablePrinter TABLE = new TablePrinter(System.out);

  private final Path etcd;
  private final int rate = positive("RATE", BenchVariables.number("RATE", 1000));
  private final int rounds = positive("ROUNDS", BenchVariables.number("ROUNDS", 3));
  private final Duration phase =
      Duration.ofSeconds(positive("SECONDS_PER", BenchVariables.number("SECONDS_PER", 8)));
  private final List<Integer> sizes;

  private ShadowBench(Path etcd, String sizes) {
    this.etcd = etcd;
    this.sizes =
        Stream.of(sizes.split(",", -1))
            .map(size -> positive("COUNT", Integer.parseInt(size)))
            .toList();
  }

  private static int positive(String name, int number) {
    if (number < 1) {
      throw new IllegalArgumentException(name + " must be at least 1");
    }
    return number;
  }

  public static void main(String[] arguments) throws IOException {
    try {
      var etcd = BenchVariables.etcd();
      if (etcd == null) {
        throw new IllegalArgumentException("give the program of etcd: ETCD=path");
      }
      new ShadowBench(etcd, BenchVariables.text("COUNT", "20000,200000")).run();
    } catch (IllegalArgumentException mistake) {
      System.err.println("bench: " + mistake.getMessage());
      System.exit(2);
    }
    System.exit(0);
  }

  private void run() {
    var ours = BenchCluster.root().resolve("bin/etcd");
    var directory = BenchCluster.directory("shadow");
    try (var concord = BenchCluster.start("concordkv", ours, directory, ClusterAccess.OPEN)) {

      if (includes("forward")) {
        measureForward(concord);
      }
      if (includes("back")) {
        try (var pair = new ShadowPair(etcd, concord, "reverse")) {
          measureReverse(pair);
          measureRollback(pair);
        }
      }
      for (int i = 0; includes("snapshot") && i < sizes.size(); i++) {
        try (var pair = new ShadowPair(etcd, concord, "snapshot-" + i)) {
          measureSnapshotReturn(pair, sizes.get(i));
        }
      }
    }
  }

  private static boolean includes(String part) {
    var only = System.getenv().getOrDefault("ONLY", "");
    if (!List.of("", "forward", "back", "snapshot").contains(only)) {
      throw new IllegalArgumentException("ONLY must be forward, back or snapshot");
    }
    return only.isEmpty() || only.equals(part);
  }

  private void measureForward(BenchCluster concord) {
    try (var pair = new ShadowPair(etcd, concord, "following")) {
      measureFollowing(pair);
      try (var unfollowed = new ShadowPair(etcd, concord, "unfollowed")) {
        measureCpu(pair, unfollowed);
      }
    }
    for (int i = 0; i < sizes.size(); i++) {
      try (var pair = new ShadowPair(etcd, concord, "switch-" + i)) {
        measureSwitch(pair, sizes.get(i));
      }
    }
  }

  private void measureFollowing(ShadowPair pair) {
    var follower = pair.follow(PacedPuts.fill(pair.etcd, sizes.getFirst()));
    long warm = PacedPuts.run(pair.etcd, rate, phase.multipliedBy(3)).revision();
    pair.await(follower, () -> pair.keyspace.internal().shadow().status().getRevision() >= warm);
    measureLag("lag of the shadow", pair.etcd, pair.keyspace);
  }

  /// Both clusters work at the same time, with half of the rate each. In alternating phases, the
  /// replicator would make the machine busier, and etcd's larger batches would hide its cost.
  private void measureCpu(ShadowPair followed, ShadowPair unfollowed) {
    var _ = PacedPuts.fill(unfollowed.etcd, sizes.getFirst());
    var with = new double[rounds];
    var without = new double[rounds];
    var _ = PacedPuts.run(unfollowed.etcd, rate, phase);
    for (int round = 0; round < rounds; round++) {
      var other =
          CompletableFuture.supplyAsync(
              () -> cpuMicrosForEachPut(unfollowed), task -> Thread.ofVirtual().start(task));
      with[round] = cpuMicrosForEachPut(followed);
      without[round] = other.join();
    }
    var _ = followed.requireEqual();
    var ratios =
        IntStream.range(0, rounds).mapToDouble(i -> with[i] / without[i]).sorted().toArray();
    row(
        "CPU time of etcd for each put, without and with a replicator",
        "%.0f and %.0f microseconds",
        median(without),
        median(with));
    row(
        "the ratio: median, and range of " + rounds + " rounds",
        "%.2f (%.2f to %.2f)",
        median(ratios),
        ratios[0],
        ratios[rounds - 1]);
  }

  private double cpuMicrosForEachPut(ShadowPair pair) {
    int half = Math.ceilDiv(rate, 2);
    long before = pair.etcdCpuMicros();
    var puts = PacedPuts.run(pair.etcd, half, phase);
    if (puts.perSecond() < 0.95 * half) {
      System.err.printf(
          Locale.ROOT,
          "bench: only %.0f puts a second, so the CPU times are not comparable. Lower RATE%n",
          puts.perSecond());
    }
    return (double) (pair.etcdCpuMicros() - before) / puts.count();
  }

  /// Both stores must have the same revision.
  private void measureLag(String what, ConcordClient source, ConcordClient copy) {
    int count = Math.toIntExact(rate * phase.toSeconds());
    var atSource = new RevisionArrivals(source, count);
    var atCopy = new RevisionArrivals(copy, count);
    var puts = PacedPuts.run(source, rate, phase);
    var lags = new double[count];
    Arrays.setAll(lags, i -> (atCopy.nanos()[i] - atSource.nanos()[i]) / 1e6);
    Arrays.sort(lags);
    row(
        what + " at " + Math.round(puts.perSecond()) + " puts a second: median and p99",
        "%.0f and %.0f ms",
        median(lags),
        lags[(int) (count * 0.99)]);
  }

  private void measureSwitch(ShadowPair pair, int keys) {
    var _ = pair.follow(PacedPuts.fill(pair.etcd, keys));
    var _ = PacedPuts.run(pair.etcd, rate, phase.dividedBy(2).plus(SECOND));
    long startNanos = System.nanoTime();
    var pause = SwitchingWriter.start(pair, pair.command("switch", "--yes", "--wait=0s"));
    try {
      while (!pause.isDone()) {
        var _ = PacedPuts.run(pair.etcd, rate, SECOND);
      }
    } catch (IllegalStateException fenced) {
      if (!(fenced.getCause() instanceof ClientException)) {
        throw fenced;
      }
    }
    long pauseMillis = pause.join().toMillis();
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    row(
        "switch with " + grouped(keys) + " keys: pause of a writer, reported pause, whole command",
        "%d ms, %d ms, %.1f s",
        pauseMillis,
        pair.requireEqual().getPauseMillis(),
        seconds);
  }

  /// An empty etcd equals the keyspace at its first revision, so all puts are a backlog.
  private void measureReverse(ShadowPair pair) {
    long last =
        PacedPuts.send(pair.keyspace, Math.toIntExact(rate * phase.toSeconds()), 0).revision();
    var follower = pair.reverse();
    pair.await(follower, () -> revision(pair.etcd) > last / 3);
    long first = revision(pair.etcd);
    long startNanos = System.nanoTime();
    pair.await(follower, () -> revision(pair.etcd) == last);
    row(
        "reverse replication, with a backlog",
        "%,.0f writes a second",
        (last - first) * 1e9 / (System.nanoTime() - startNanos));
    measureLag("lag of reverse replication", pair.keyspace, pair.etcd);
    var _ = pair.requireEqual();
  }

  private static void measureRollback(ShadowPair pair) {
    ParallelTasks.run(
        LEASES,
        100,
        _ -> {
          var _ = pair.keyspace.lease().grant(3600);
        });
    pair.rollBack();
    row(
        "rollback with " + grouped(LEASES) + " leases: reported pause",
        "%d ms",
        pair.requireEqual().getPauseMillis());
  }

  private void measureSnapshotReturn(ShadowPair pair, int keys) {
    var _ = PacedPuts.fill(pair.keyspace, keys);
    long startNanos = System.nanoTime();
    pair.returnThroughSnapshot(etcd);
    row(
        "rollback through a snapshot with " + grouped(keys) + " keys: all steps",
        "%.1f s",
        (System.nanoTime() - startNanos) / 1e9);
  }

  private static long revision(ConcordClient store) {
    var any = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("any")).build();
    return store.kv().range(any).getHeader().getRevision();
  }

  private static double median(double[] values) {
    return Arrays.stream(values).sorted().toArray()[values.length / 2];
  }

  private static String grouped(int number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  @SuppressWarnings("AnnotateFormatMethod")
  private static void row(String measurement, String format, Object... figures) {
    TABLE
        .text("measurement", measurement)
        .figure("result", String.format(Locale.ROOT, format, figures))
        .endRow();
  }
}
