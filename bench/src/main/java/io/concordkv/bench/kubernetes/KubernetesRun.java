package io.concordkv.bench.kubernetes;

import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.BenchVariables;
import io.concordkv.bench.ParallelTasks;
import io.concordkv.bench.process.ProcessMemory;
import io.concordkv.bench.process.ServerCpu;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.grpc.Channel;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/// The phases of the benchmark on one server. A failed call or a wrong response ends them.
final class KubernetesRun {
  private static final int RATE = BenchVariables.number("RATE", 1100);
  private static final int QUIET_RATE = 22;
  private static final int PODS_PER_NODE = 30;
  private static final int MAX_NODES = 5000;
  private static final double MB = 1e6;

  private final BenchCluster cluster;
  private final Path directory;
  private final Channel channel;
  private final StoredResource pods;
  private final StoredResource nodes;
  private final BiConsumer<String, Double> report;
  private List<CacheWatch> watches = List.of();

  /// The same objects, on the connection for lists.
  private final StoredResource listed;

  /// @param report gets each figure with its name
  KubernetesRun(
      BenchCluster cluster,
      Path directory,
      Channel channel,
      Channel lists,
      int count,
      BiConsumer<String, Double> report) {
    this.cluster = cluster;
    this.directory = directory;
    this.channel = channel;
    this.report = report;
    int bytes = BenchVariables.number("BYTES", 10_000);
    pods = new StoredResource(channel, "pods", count, bytes);
    listed = new StoredResource(lists, "pods", count, bytes);
    nodes =
        new StoredResource(
            channel,
            "leases",
            Math.clamp(count / PODS_PER_NODE, ClusterActivity.WRITERS, MAX_NODES),
            500);
  }

  /// @param minutes the length of a steady load in place of the phases with lists, or 0 to run
  ///   those phases
  void run(int minutes) {
    report.accept("empty start: CPU s", ServerCpu.micros(cluster.processIds()) / 1e6);
    phase(
        "creation",
        () -> {
          pods.create();
          nodes.create();
        });
    try (var ofPods = new CacheWatch(channel, pods);
        var ofNodes = new CacheWatch(channel, nodes)) {
      watches = List.of(ofPods, ofNodes);
      if (minutes > 0) {
        endure(minutes);
      } else {
        under(RATE, "20 s of writes", () -> BenchCluster.pause(20_000));
        under(QUIET_RATE, "paged list", () -> list(false));
        under(QUIET_RATE, "streamed list", () -> list(true));
        under(RATE, "four lists", () -> ParallelTasks.run(4, 4, each -> list(each % 2 == 0)));
      }
    }
    phase("compaction", () -> compact(pods.get(0), true));
  }

  private void list(boolean streamed) {
    ResourceList.run(listed, watches.getFirst(), streamed);
  }

  /// As an API server does, each compaction is to the revision at the previous one.
  private void endure(int minutes) {
    int period = BenchVariables.number("COMPACT_MINUTES", 5);
    long earlier = pods.get(0);
    for (int minute = 0; minute < minutes; minute += period) {
      long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(period);
      long revision = earlier;
      earlier = pods.get(0) + 1;
      boolean streamed = minute / period % 2 == 0;
      under(
          RATE,
          "from minute " + minute,
          () -> {
            compact(revision, false);
            list(streamed);
            BenchCluster.pause(Math.max(0, TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime())));
          });
    }
  }

  private void compact(long revision, boolean physical) {
    var _ =
        pods.kv()
            .compact(
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(physical).build());
  }

  /// Kills the server, and measures its start up to the first response.
  void restart() {
    cluster.crash();
    cluster.awaitHealthy();
    var _ =
        pods.kv().withWaitForReady().range(RangeRequest.newBuilder().setKey(pods.prefix).build());
    report.accept("start after a kill: CPU s", ServerCpu.micros(cluster.processIds()) / 1e6);
    IntStream.range(0, 1000).forEach(i -> pods.get((int) ((long) i * pods.count / 1000)));
  }

  /// Deletes and compacts all pods, and waits up to `seconds` for nine tenths of the disk.
  void free(int seconds) {
    long before = diskBytes(directory.toFile());
    phase(
        "deletion of all",
        () -> {
          var deleted =
              pods.kv()
                  .deleteRange(
                      DeleteRangeRequest.newBuilder()
                          .setKey(pods.prefix)
                          .setRangeEnd(pods.end)
                          .build());
          StoredResource.require(deleted.getDeleted() == pods.count, "a deletion counts its keys");
          compact(deleted.getHeader().getRevision(), true);
          for (int waited = 0;
              waited < seconds && diskBytes(directory.toFile()) > before / 10;
              waited++) {
            BenchCluster.pause(1000);
          }
        });
  }

  private void under(int rate, String name, Runnable work) {
    var watch = watches.getFirst();
    watch.delays.reset();
    long asked = watch.progressRequests.get();
    long answered = watch.progressAnswers.get();
    var activity = new ClusterActivity(channel, pods, nodes, watches, rate);
    try (activity) {
      phase(name, work);
    }
    watches.forEach(each -> each.updatesUpTo(pods.get(0)));
    // The last responses may be on their way.
    BenchCluster.pause(300);
    if (rate == RATE) {
      var updates = activity.updates.getIntervalHistogram();
      report.accept(name + ": updates", (double) updates.getTotalCount());
      latency(name + ": update", updates);
      latency(name + ": get", activity.gets.getIntervalHistogram());
      latency(name + ": event", watch.delays.getIntervalHistogram());
      report.accept(
          name + ": progress answered %",
          100.0
              * (watch.progressAnswers.get() - answered)
              / (watch.progressRequests.get() - asked));
    }
  }

  private void latency(String name, Histogram nanos) {
    report.accept(name + " p50 ms", nanos.getValueAtPercentile(50) / 1e6);
    report.accept(name + " p99 ms", nanos.getValueAtPercentile(99) / 1e6);
  }

  private void phase(String name, Runnable work) {
    long process = cluster.processIds().getFirst();
    long start = System.nanoTime();
    long cpu = ServerCpu.micros(cluster.processIds());
    long read = ProcessMemory.read(process);
    long written = ProcessMemory.written(process);
    work.run();
    report.accept(name + ": s", (System.nanoTime() - start) / 1e9);
    report.accept(name + ": CPU s", (ServerCpu.micros(cluster.processIds()) - cpu) / 1e6);
    report.accept(name + ": read MB", (ProcessMemory.read(process) - read) / MB);
    report.accept(name + ": written MB", (ProcessMemory.written(process) - written) / MB);
    report.accept(name + ": resident MB", ProcessMemory.resident(process) / MB);
    report.accept(name + ": disk MB", diskBytes(directory.toFile()) / MB);
  }

  /// Files may vanish meanwhile.
  private static long diskBytes(File file) {
    var children = file.listFiles();
    return children == null
        ? file.length()
        : Stream.of(children).mapToLong(KubernetesRun::diskBytes).sum();
  }
}
