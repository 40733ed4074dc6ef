package io.concordkv.bench;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Estimates how the capacity of a sharded keyspace grows with the members, and measures snapshots.
///
/// All members share this machine, so its throughput cannot grow. The estimated capacity is instead
/// the inverse of the busiest member's CPU time per call. It ignores disks and networks.
///
/// The cluster grows in steps of three members. Each step creates a keyspace with three replicas,
/// which stays on the members of that step. The loads on all keyspaces then alternate.
///
/// Environment variables: MEMBERS (9 in the end), COUNT (64 shards for snapshots; 0: none),
/// SECONDS_PER (2 seconds for each figure), ROUNDS (5), PREPARE (about 6 seconds of each load
/// before, so that the JVM compiles the hot code), BENCH_DIR.
public final class ShardsBench {
  private static final int REPLICAS = 3;
  private static final int SHARDS_PER_MEMBER = 4;

  private final BenchCluster cluster;
  private final List<ConcordClient> clients = new ArrayList<>();
  private final List<ClientChannels> connections = new ArrayList<>();
  private final List<KeyspaceCallLoad> loads = new ArrayList<>();

  private record Row(KeyspaceCallLoad load, boolean writes, List<CallCosts> rounds) {
    CallCosts median() {
      return rounds.stream()
          .sorted(Comparator.comparingDouble(CallCosts::busiestMicros))
          .toList()
          .get(rounds.size() / 2);
    }
  }

  private ShardsBench(BenchCluster cluster) {
    this.cluster = cluster;
  }

  public static void main(String[] arguments) {
    var binary = BenchCluster.root().resolve("bin/etcd");
    try (var cluster =
        BenchCluster.launch(
            "concordkv",
            binary,
            BenchCluster.directory("shards"),
            REPLICAS,
            ClusterAccess.OPEN,
            // Cold members that share few cores stall for longer than the default timeout.
            List.of("--balancing=off", "--election-timeout=5000"))) {
      cluster.awaitHealthy();
      var bench = new ShardsBench(cluster);
      try {
        bench.run();
      } finally {
        bench.clients.forEach(ConcordClient::close);
        bench.connections.forEach(ClientChannels::close);
      }
    }
    System.exit(0);
  }

  private void run() {
    int prepare = BenchVariables.number("PREPARE", 6);
    int shards = BenchVariables.number("COUNT", 64);
    var bank = shards == 0 ? null : new SnapshotLoad(create("bank", shards), "bank");
    addLoads(REPLICAS, 1);
    for (int members = REPLICAS;
        members <= BenchVariables.number("MEMBERS", 9);
        members += REPLICAS) {
      while (cluster.processIds().size() < members) {
        cluster.addVoter();
      }
      addLoads(members, SHARDS_PER_MEMBER * members);
    }
    loads.sort(Comparator.comparing(KeyspaceCallLoad::client));
    var rows =
        Stream.of(true, false)
            .flatMap(writes -> loads.stream().map(load -> new Row(load, writes, new ArrayList<>())))
            .toList();
    // The last members get the fewest calls, so their loads need the longest warm-up.
    rows.forEach(row -> row.load.run(row.writes, prepare * Math.pow(row.load.members() / 6.0, 2)));
    int seconds = BenchVariables.number("SECONDS_PER", 2);
    for (int round = BenchVariables.number("ROUNDS", 5); round > 0; round--) {
      for (var row : rows) {
        row.rounds.add(
            CallCosts.measure(
                cluster, row.load.members(), () -> row.load.run(row.writes, seconds)));
      }
    }
    print(rows);
    if (bank != null) {
      bank.measure(prepare, shards + " shards under transfers");
    }
  }

  /// A single shard is an etcd keyspace.
  private ConcordClient create(String name, int shards) {
    var options =
        ClientOptions.of(cluster.endpoints().split(",", -1))
            .withCallTimeout(Duration.ofSeconds(60));
    var settings = KeyspaceSettings.newBuilder().setReplicas(REPLICAS).build();
    try (var admin = ConcordClient.open(options)) {
      var _ =
          shards == 1
              ? admin.keyspaces().create(name, settings)
              : admin
                  .keyspaces()
                  .createSharded(name, settings, shards, Partitioning.getDefaultInstance());
    }
    clients.add(ConcordClient.open(options.withKeyspace(name)));
    return clients.getLast();
  }

  private void addLoads(int members, int shards) {
    var name = "shards-" + shards;
    loads.add(KeyspaceCallLoad.routed(create(name, shards), members, shards));
    connections.add(cluster.connect(members));
    loads.add(KeyspaceCallLoad.unrouted(connections.getLast(), name, members, shards));
  }

  private void print(List<Row> rows) {
    System.out.println(
        "| call | client | members | shards | busiest member, µs (range) | estimated capacity | all members, µs"
            + " | forwarded | frames | log records | engine writes | JIT share |\n"
            + "|---".repeat(12)
            + "|");
    for (var row : rows) {
      var base =
          rows.stream()
              .filter(each ->
                  each.writes == row.writes
                      && each.load.client().equals(row.load.client())
                      && each.load.shards() > 1)
              .findFirst()
              .orElseThrow();
      var costs = row.median();
      var range = row.rounds.stream().mapToDouble(CallCosts::busiestMicros).summaryStatistics();
      System.out.printf(
          Locale.ROOT,
          "| %s | %s | %d | %d | %.0f (%.0f to %.0f) | %.2f | %.0f | %s | %.0f %% |%n",
          row.writes ? "put" : "get",
          row.load.client(),
          row.load.members(),
          row.load.shards(),
          costs.busiestMicros(),
          range.getMin(),
          range.getMax(),
          base.median().busiestMicros() / costs.busiestMicros(),
          costs.totalMicros(),
          CallCosts.count(cluster, row.load.members(), () -> row.load.run(row.writes, 2)).stream()
              .map(count -> String.format(Locale.ROOT, "%.2f", count))
              .collect(Collectors.joining(" | ")),
          100 * costs.compilerShare());
    }
  }
}
