package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.bench.process.CpuShares;
import io.concordkv.bench.report.TablePrinter;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/// Measures how the throughput of a sharded keyspace grows with the members, and then snapshots.
///
/// All members share this machine, so each is limited to an equal share of a core ([CpuShares]).
/// The cluster grows in steps of three members. Each step creates a keyspace with three replicas.
///
/// Environment variables: MEMBERS (9 in the end), SHARE (14 percent of a core), SECONDS_PER (15
/// seconds for each figure), PREPARE (6 seconds of each load before, without the limit), WORKLOADS
/// (the rows; all if empty), COUNT (64 shards for snapshots; 0 skips them), BEFORE (the `bin/etcd`
/// of another build, to measure instead of this one), BENCH_DIR.
public final class ShardsBench {
  private static final int REPLICAS = 3;
  private static final int SHARDS_PER_MEMBER = 4;
  private static final double LEAD_SECONDS = 4;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);

  private final BenchCluster cluster;
  private final TablePrinter table = new TablePrinter(System.out);
  private final double share = BenchVariables.number("SHARE", 14) / 100.0;
  private final int prepare = BenchVariables.number("PREPARE", 6);

  /// The rate of each load on the first members.
  private final Map<String, Double> firstRates = new HashMap<>();

  private ShardsBench(BenchCluster cluster) {
    this.cluster = cluster;
  }

  public static void main(String[] arguments) {
    var before = System.getenv().getOrDefault("BEFORE", "");
    try (var cluster =
        BenchCluster.launch(
            "concordkv",
            before.isEmpty() ? BenchCluster.root().resolve("bin/etcd") : Path.of(before),
            BenchCluster.directory("shards"),
            REPLICAS,
            ClusterAccess.OPEN,
            // A member with a small share stalls for longer than the default timeout.
            List.of("--balancing=off", "--election-timeout=8000"))) {
      cluster.awaitHealthy();
      new ShardsBench(cluster).run();
    }
    System.exit(0);
  }

  private void run() {
    int shards = BenchVariables.number("COUNT", 64);
    try (var bank = shards == 0 ? null : create("bank", shards)) {
      for (int members = REPLICAS;
          members <= BenchVariables.number("MEMBERS", 9);
          members += REPLICAS) {
        while (cluster.processIds().size() < members) {
          cluster.addVoter();
        }
        measureLoads(members);
      }
      if (bank != null) {
        new SnapshotLoad(bank, "bank").measure(prepare, shards + " shards under transfers");
      }
    }
  }

  private ConcordClient create(String name, int shards) {
    var options = ClientOptions.of(cluster.endpoints().split(",", -1));
    var settings = KeyspaceSettings.newBuilder().setReplicas(REPLICAS).build();
    try (var admin = ConcordClient.open(options.withCallTimeout(Duration.ofSeconds(60)))) {
      var _ =
          admin
              .keyspaces()
              .createSharded(name, settings, shards, Partitioning.getDefaultInstance());
    }
    return ConcordClient.open(options.withKeyspace(name).withCallTimeout(Duration.ofSeconds(10)));
  }

  private void measureLoads(int members) {
    var name = "on-" + members;
    try (var client = create(name, SHARDS_PER_MEMBER * members);
        var channels = cluster.connect(members)) {
      var turn = new AtomicInteger();
      measure("puts", members, 100, () -> client.kv().put(put()));
      measure(
          "etcd-puts",
          members,
          100,
          () -> {
            var member =
                KVGrpc.newBlockingStub(channels.in(name, turn.getAndIncrement() % members));
            var _ = member.withDeadlineAfter(10, TimeUnit.SECONDS).put(put());
          });
      measure(
          "transfers",
          members,
          30,
          () -> client.transact(BankCalls.transfer(BankCalls.account(), BankCalls.account())));
      measure(
          "adds",
          members,
          30,
          () ->
              client.transact(BankCalls.transferByAdds(BankCalls.account(), BankCalls.account())));
    }
  }

  private static PutRequest put() {
    var key = ByteString.copyFromUtf8("key-" + ThreadLocalRandom.current().nextInt(2000));
    return PutRequest.newBuilder().setKey(key).setValue(VALUE).build();
  }

  private void measure(String load, int members, int callersPerMember, Runnable operation) {
    var chosen = System.getenv().getOrDefault("WORKLOADS", "");
    if (!chosen.isEmpty() && !List.of(chosen.split(",", -1)).contains(load)) {
      return;
    }
    var servers = cluster.processIds();
    var _ = SteadyLoad.measure(servers, 10 * members, 0, prepare, operation);
    SteadyLoad result;
    try (var _ = new CpuShares(servers, share)) {
      int seconds = BenchVariables.number("SECONDS_PER", 15);
      result =
          SteadyLoad.measure(servers, callersPerMember * members, LEAD_SECONDS, seconds, operation);
    }
    table
        .text("load", load)
        .count("members", members)
        .number("per second", result.rate(), 0)
        .number(
            "against 3 members",
            result.rate() / firstRates.computeIfAbsent(load, _ -> result.rate()),
            2)
        .number("CPU time of all members, ms", result.cpuMillis(), 2)
        .number("shares in use, %", 100 * result.cores() / share / members, 0)
        .count("failed", result.failed())
        .endRow();
  }
}
