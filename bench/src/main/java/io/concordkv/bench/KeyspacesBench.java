package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/// Measures many small keyspaces on three nodes: the rate of their creation, heap and CPU time
/// while they are idle, and the time until all of them serve again after SIGKILL of all nodes.
///
/// Environment variables: COUNT (1000 keyspaces), KEYS (10 in each), CLIENTS (16 that create and
/// read at a time), SETTLE (30 seconds before idle nodes are measured), SECONDS_PER (20 seconds of
/// idle time), BENCH_DIR.
public final class KeyspacesBench {
  private static final long CALL_SECONDS = 60;

  private final int count;
  private final int keys;
  private final int clients;

  private KeyspacesBench(int count, int keys, int clients) {
    this.count = count;
    this.keys = keys;
    this.clients = clients;
  }

  public static void main(String[] arguments) {
    var bench =
        new KeyspacesBench(
            BenchVariables.number("COUNT", 1000),
            BenchVariables.number("KEYS", 10),
            BenchVariables.number("CLIENTS", 16));
    try (var cluster = BenchCluster.ofThisBuild("keyspaces")) {
      bench.run(
          cluster,
          BenchVariables.number("SETTLE", 30) * 1000L,
          BenchVariables.number("SECONDS_PER", 20) * 1000L);
    }
    System.exit(0);
  }

  private void run(BenchCluster cluster, long settleMillis, long idleMillis) {
    var before = liveHeaps(cluster);
    try (var channels = cluster.connect(1)) {
      long from = System.nanoTime();
      forEach(number -> create(channels, number));
      print("created %,d keyspaces: %,.0f a second", count, count / seconds(from));
      from = System.nanoTime();
      forEach(number -> fill(channels, number));
      print("put %,d keys in each: %,.0f puts a second", keys, count * keys / seconds(from));
    }
    BenchCluster.pause(settleMillis);
    idle(cluster, idleMillis);
    var after = liveHeaps(cluster);
    for (int node = 0; node < after.length; node++) {
      print(
          "node %d: %,d KB of heap, %,d bytes for each replica",
          node, after[node] >> 10, (after[node] - before[node]) / count);
    }

    long from = System.nanoTime();
    cluster.crash();
    cluster.awaitHealthy();
    print("after SIGKILL of all nodes, the default keyspace serves after %.1f s", seconds(from));
    try (var channels = cluster.connect(1)) {
      forEach(number -> read(channels, number));
    }
    print("all keyspaces serve after %.1f s", seconds(from));
    BenchCluster.pause(settleMillis);
    idle(cluster, idleMillis);
  }

  private static void idle(BenchCluster cluster, long millis) {
    long cpu = ServerCpu.micros(cluster.processIds());
    long from = System.nanoTime();
    BenchCluster.pause(millis);
    cpu = ServerCpu.micros(cluster.processIds()) - cpu;
    print("idle: %.2f %% of a core per node", cpu / 1e4 / seconds(from) / BenchCluster.NODES);
  }

  private static String name(int number) {
    return "store-" + number;
  }

  private static void create(ClientChannels channels, int number) {
    var request = CreateKeyspaceRequest.newBuilder().setName(name(number)).build();
    var _ =
        KeyspacesGrpc.newBlockingStub(channels.get(number))
            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
            .create(request);
  }

  private static KVGrpc.KVBlockingStub store(ClientChannels channels, int number) {
    return KVGrpc.newBlockingStub(channels.in(name(number), number))
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  private void fill(ClientChannels channels, int number) {
    for (int key = 0; key < keys; key++) {
      var pair = ByteString.copyFromUtf8("key-" + key);
      var _ =
          store(channels, number).put(PutRequest.newBuilder().setKey(pair).setValue(pair).build());
    }
  }

  /// Returns when the keyspace has answered a linearizable read.
  private void read(ClientChannels channels, int number) {
    var all = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("key-")).build().toBuilder();
    all.setRangeEnd(ByteString.copyFromUtf8("key.")).setCountOnly(true);
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(CALL_SECONDS);
    while (true) {
      try {
        long found = store(channels, number).range(all.build()).getCount();
        if (found != keys) {
          throw new IllegalStateException(name(number) + " has " + found + " keys, not " + keys);
        }
        return;
      } catch (StatusRuntimeException notYet) {
        if (System.nanoTime() - deadline > 0) {
          throw notYet;
        }
        BenchCluster.pause(50);
      }
    }
  }

  /// Runs `task` for each keyspace, in [#clients] threads.
  private void forEach(IntConsumer task) {
    ParallelTasks.run(count, clients, task);
  }

  /// The bytes of all reachable objects of each node. The histogram collects the garbage first.
  private static long[] liveHeaps(BenchCluster cluster) {
    return cluster.processIds().stream().mapToLong(KeyspacesBench::liveHeap).toArray();
  }

  private static long liveHeap(long process) {
    var jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    try {
      var histogram =
          new ProcessBuilder(jcmd, Long.toString(process), "GC.class_histogram")
              .redirectErrorStream(true)
              .start();
      var text = new String(histogram.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return text.lines()
          .filter(line -> line.startsWith("Total"))
          .mapToLong(line -> Long.parseLong(line.split("\\s+", -1)[2]))
          .findFirst()
          .orElseThrow(() -> new IllegalStateException("no histogram of " + process + ": " + text));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static double seconds(long sinceNanos) {
    return (System.nanoTime() - sinceNanos) / 1e9;
  }

  private static void print(String format, Object... values) {
    System.out.printf(Locale.ROOT, format + "%n", values);
  }
}
