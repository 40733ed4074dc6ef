package io.concordkv.bench;

import io.concordkv.bench.report.BenchReport;
import io.concordkv.tls.TlsException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// The load program: measures this build and, in the same run with the same clients, an etcd binary
/// or an earlier build. Both clusters run all the time, one of them idle; in every round each is
/// measured once, and their order changes from round to round. With endpoints, it measures existing
/// clusters instead.
public final class ClusterBench {
  private static final int PREPARING_CLIENTS = 100;
  private static final int CLEANUP_SECONDS = 120;

  private final BenchmarkSettings settings;
  private final PrintStream json;
  private final BenchReport report = new BenchReport();

  private ClusterBench(BenchmarkSettings settings, PrintStream json) {
    this.settings = settings;
    this.json = json;
  }

  public static void main(String[] arguments) {
    var root = BenchCluster.root();
    try {
      var settings = BenchmarkSettings.from(System.getenv(), root);
      refuseOurselves(settings, root);
      if (settings.json() == null) {
        new ClusterBench(settings, System.out).run();
      } else {
        try (var json = new PrintStream(settings.json().toFile(), StandardCharsets.UTF_8)) {
          new ClusterBench(settings, json).run();
        }
      }
    } catch (IllegalArgumentException | TlsException mistake) {
      System.err.println("bench: " + mistake.getMessage());
      System.exit(2);
    } catch (IOException | RuntimeException failure) {
      System.err.println("bench: " + failure);
      System.exit(1);
    }
  }

  /// A comparison with ourselves would flatter.
  static void refuseOurselves(BenchmarkSettings settings, Path root) throws IOException {
    var etcd = settings.etcd();
    if (etcd != null) {
      refuseOurselves(etcd, root);
    }
  }

  /// Fails if the program `etcd` is missing or is ConcordKV, since a comparison with ourselves
  /// would flatter.
  static void refuseOurselves(Path etcd, Path root) throws IOException {
    if (!Files.isExecutable(etcd)) {
      throw new IllegalArgumentException("ETCD=" + etcd + " is not a program");
    }
    var real = etcd.toRealPath();
    boolean here = real.startsWith(root.toRealPath().resolve("bin"));
    var version = BenchCluster.version(etcd);
    if (here || version.toLowerCase(Locale.ROOT).contains("concord")) {
      throw new IllegalArgumentException(
          "ETCD=" + etcd + " is ConcordKV itself: name another build with BEFORE");
    }
  }

  private void run() {
    if (!settings.existing().isEmpty()) {
      measureExisting();
      return;
    }
    for (var target : settings.targets()) {
      System.err.println(target.name() + ": " + oneLine(BenchCluster.version(target.binary())));
    }
    if (!settings.steps().isEmpty()) {
      measureFirstMinute();
    }
    if (!settings.workloads().isEmpty()) {
      measureWarm();
    }
  }

  private void measureFirstMinute() {
    var first = new FirstMinute(settings.targets(), settings.directory(), settings.access().tls());
    first.run(settings.steps(), settings.rounds());
    first.print();
    System.out.println();
  }

  private void measureWarm() {
    var clusters = new ArrayList<BenchCluster>();
    try {
      for (var target : settings.targets()) {
        clusters.add(start(target.name(), target.binary()));
      }
      clusters.forEach(ClusterBench::writeKeys);
      clusters.forEach(cluster -> settings.at().ifPresent(cluster::only));
      clusters.forEach(BenchCluster::enableUsers);
      measure(clusters);
    } finally {
      clusters.forEach(BenchCluster::close);
    }
  }

  /// A signal interrupts the measurement, and the process ends after the deletion of the keys.
  private void measureExisting() {
    var main = Thread.currentThread();
    var cleaned = new CountDownLatch(1);
    var signalled = new AtomicBoolean();
    Runnable interrupt =
        () -> {
          if (cleaned.getCount() > 0) {
            signalled.set(true);
            main.interrupt();
            BenchWaits.await(() -> {
              var _ = cleaned.await(CLEANUP_SECONDS, TimeUnit.SECONDS);
            });
          }
        };
    Runtime.getRuntime().addShutdownHook(new Thread(interrupt));
    var clusters = new ArrayList<ExistingCluster>();
    var leftovers = new ArrayList<String>();
    try {
      for (var address : settings.existing()) {
        var cluster = ExistingCluster.open(address, settings.prefix());
        clusters.add(cluster);
        System.err.println(
            cluster.name() + ": " + address.endpoints() + ", keys below " + cluster.prefix());
      }
      clusters.forEach(ClusterBench::writeKeys);
      measure(clusters);
    } catch (RuntimeException failure) {
      if (!signalled.get()) {
        throw failure;
      }
      System.err.println("bench: interrupted");
    } finally {
      var _ = Thread.interrupted();
      for (var cluster : clusters) {
        try {
          cluster.close();
        } catch (RuntimeException failure) {
          System.err.println("bench: " + failure.getMessage());
          leftovers.add(cluster.name());
        }
      }
      cleaned.countDown();
    }
    if (!leftovers.isEmpty()) {
      throw new IllegalStateException("keys of this run remain in " + leftovers);
    }
  }

  private static void writeKeys(MeasuredCluster cluster) {
    try (var channels = cluster.connect(1)) {
      ClientWorkload.prepare(channels, cluster.prefix());
    }
  }

  private void measure(List<? extends MeasuredCluster> clusters) {
    if (settings.prepareMillis() > 0) {
      for (var workload : settings.workloads()) {
        clusters.forEach(cluster ->
            LoadMeasurement.prepare(
                cluster, workload, PREPARING_CLIENTS, settings.prepareMillis()));
      }
    }
    for (var workload : settings.workloads()) {
      for (int clients : settings.clients()) {
        measure(clusters, workload, clients);
      }
    }
    var names = clusters.stream().map(MeasuredCluster::name).toList();
    System.out.println();
    System.out.println(report.table(names));
    System.out.println(report.costTable(names));
  }

  private BenchCluster start(String name, Path binary) {
    return BenchCluster.start(name, binary, settings.directory().resolve(name), settings.access());
  }

  private void measure(
      List<? extends MeasuredCluster> clusters, ClientWorkload workload, int clients) {
    for (int round = 0; round <= settings.rounds(); round++) {
      var order = round % 2 == 0 ? clusters : clusters.reversed();
      for (var cluster : order) {
        if (cluster instanceof BenchCluster started) {
          keepLeader(started);
        }
        var figures =
            LoadMeasurement.take(
                cluster,
                cluster::metrics,
                workload,
                clients,
                settings.warmupMillis(),
                settings.measureMillis());
        if (round > 0) { // the first one only warms up
          var cell = new BenchReport.Cell(cluster.name(), workload.label, clients);
          report.add(cell, figures);
          json.println(BenchReport.json(cell, round, figures));
          json.flush();
        }
      }
    }
  }

  /// A lone client asks the first node, and must meet the leader there in both clusters. With `AT`
  /// or users, the clients cannot move the leadership.
  private void keepLeader(BenchCluster cluster) {
    if (settings.at().isEmpty() && !settings.access().user() && cluster.lead(0)) {
      System.err.println(cluster.name + ": the leader had changed; the first node leads again");
    }
  }

  private static String oneLine(String version) {
    return version.replaceAll("\\R", ", ");
  }
}
