package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/// Measures `concord backup` with three nodes and a directory: the time of a save and a restore,
/// and the rate of puts with and without a continuous schedule.
///
/// Environment variables: ONLY (`size` or `cost`), MIB (1024 MiB of random values of 4 KiB),
/// SECONDS_PER (10 seconds for each rate), FLAGS (the target `bench`), BENCH_DIR.
public final class BackupsBench {
  private static final String KEYSPACE = "data";
  private static final int CLIENTS = 100;
  private static final int ROUNDS = 3;
  private static final int KEYS = 10_000;
  private static final int BATCH = 64;
  private static final int VALUE_BYTES = 4096;

  private BackupsBench() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    var only = System.getenv().getOrDefault("ONLY", "");
    if (!only.equals("cost")) {
      saveAndRestore(BenchVariables.number("MIB", 1024));
    }
    if (!only.equals("size")) {
      cost(BenchVariables.number("SECONDS_PER", 10));
    }
    System.exit(0);
  }

  private static void saveAndRestore(int mebibytes) throws IOException, InterruptedException {
    var repository = BenchCluster.directory("repository");
    BenchCluster.deleteTree(repository);
    int keys = mebibytes * ((1 << 20) / VALUE_BYTES);
    try (var cluster = BenchCluster.ofThisBuild("backups");
        var channels = cluster.connect(1)) {
      var _ = concord(cluster, "keyspace", "create", KEYSPACE, "--replicas=3");
      for (int first = 0; first < keys; first += BATCH) {
        var batch = TxnRequest.newBuilder();
        IntStream.range(first, first + BATCH)
            .forEach(key ->
                batch.addSuccess(RequestOp.newBuilder().setRequestPut(put(key, VALUE_BYTES))));
        var _ = KVGrpc.newBlockingStub(channels.in(KEYSPACE, 0)).txn(batch.build());
      }
      print(
          "save of %d MiB: %.1f s",
          mebibytes, concord(cluster, "backup", "save", repository.toString(), "--yes"));
    }
    try (var cluster = BenchCluster.ofThisBuild("backups");
        var channels = cluster.connect(1)) {
      print("restore: %.1f s", concord(cluster, "backup", "restore", repository.toString()));
      var all = ByteString.copyFrom(new byte[1]);
      long found =
          KVGrpc.newBlockingStub(channels.in(KEYSPACE, 0))
              .range(
                  RangeRequest.newBuilder().setKey(all).setRangeEnd(all).setCountOnly(true).build())
              .getCount();
      if (found != keys) {
        throw new IllegalStateException("the restore has " + found + " of " + keys + " keys");
      }
    }
    BenchCluster.deleteTree(repository);
  }

  private static void cost(int seconds) throws IOException, InterruptedException {
    BenchCluster.deleteTree(BenchCluster.root().resolve("bench/target/scheduled"));
    try (var cluster = BenchCluster.ofThisBuild("backups");
        var channels = cluster.connect(CLIENTS)) {
      // Round 0 lets the JVM compile the hot code of both ways.
      for (int round = 0; round <= ROUNDS; round++) {
        double without = puts(channels, seconds);
        var _ = concord(cluster, "backup", "schedule", "bench", "--yes", "--keep=0");
        var _ = concord(cluster, "backup", "status", "--wait=1m");
        double with = puts(channels, seconds);
        double behind = concord(cluster, "backup", "status", "--wait=1m");
        var _ = concord(cluster, "backup", "unschedule", "bench");
        if (round > 0) {
          print(
              "puts of %d clients: %,.0f/s with a schedule, %,.0f/s without, ratio %.2f; all saved within %.0f s",
              CLIENTS, with, without, with / without, behind);
        }
      }
    }
  }

  private static double puts(ClientChannels channels, int seconds) {
    return ClosedLoop.run(
            CLIENTS,
            seconds,
            client -> {
              var _ =
                  KVGrpc.newBlockingStub(channels.get(client))
                      .put(put(ThreadLocalRandom.current().nextInt(KEYS), 256));
            })
        .rate();
  }

  private static PutRequest put(int key, int bytes) {
    var value = new byte[bytes];
    ThreadLocalRandom.current().nextBytes(value);
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("key-" + key))
        .setValue(ByteString.copyFrom(value))
        .build();
  }

  /// Runs a command, and returns its seconds.
  private static double concord(BenchCluster cluster, String... words)
      throws IOException, InterruptedException {
    var command =
        new ArrayList<>(
            List.of(
                BenchCluster.root().resolve("bin/concord").toString(),
                "--endpoints=" + cluster.endpoints()));
    command.addAll(List.of(words));
    long start = System.nanoTime();
    if (new ProcessBuilder(command)
            .inheritIO()
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start()
            .waitFor()
        != 0) {
      throw new IllegalStateException("this command has failed: " + command);
    }
    return (System.nanoTime() - start) / 1e9;
  }

  private static void print(String format, Object... values) {
    System.out.printf(Locale.ROOT, format + "%n", values);
  }
}
