package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.v1.CreateKeyspaceRequest;
import io.concordkv.proto.v1.DropKeyspaceRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.ListNodesRequest;
import io.concordkv.proto.v1.Node;
import io.concordkv.proto.v1.PlacementGrpc;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/// Measures a sharded keyspace with three replicas: its puts beside those of a keyspace with one
/// shard, and its balancing after a fourth node joins. The clients are etcd clients, which do not
/// know the shards.
///
/// Environment variables: COUNT (64 shards), SECONDS_PER (5 seconds for each figure), PREPARE (15
/// seconds of load on each keyspace before, so that the JVM compiles the hot code), BENCH_DIR.
public final class ShardsBench {
  private static final String ONE = "one";
  private static final String MANY = "many";
  private static final int CLIENTS = 100;
  private static final int ROUNDS = 3;
  private static final int KEYS = 10_000;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);
  private static final long CALL_SECONDS = 30;

  /// The number of clients during the balancing. More would only measure their own queue.
  private static final int STEADY_CLIENTS = 4;

  private static final long BALANCE_SECONDS = 600;

  private final ClientChannels channels;
  private final double seconds;
  private final LongAdder failures = new LongAdder();

  private ShardsBench(ClientChannels channels, double seconds) {
    this.channels = channels;
    this.seconds = seconds;
  }

  public static void main(String[] arguments) {
    try (var cluster = BenchCluster.ofThisBuild("shards");
        var channels = cluster.connect(CLIENTS)) {
      int shards = BenchVariables.number("COUNT", 64);
      var bench = new ShardsBench(channels, BenchVariables.number("SECONDS_PER", 5));
      bench.create(ONE, 0);
      bench.create(MANY, shards);
      bench.compare(shards, BenchVariables.number("PREPARE", 15));
      bench.balance(cluster);
    }
    System.exit(0);
  }

  private void create(String name, int shards) {
    var request =
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setShards(shards)
            .setSettings(KeyspaceSettings.newBuilder().setReplicas(BenchCluster.NODES));
    var _ =
        KeyspacesGrpc.newBlockingStub(channels.get(0))
            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
            .create(request.build());
  }

  private ClosedLoop puts(String keyspace, int clients, double duration) {
    return ClosedLoop.run(clients, duration, client -> put(keyspace, client));
  }

  private void put(String keyspace, int client) {
    var key = ByteString.copyFromUtf8("key-" + ThreadLocalRandom.current().nextInt(KEYS));
    try {
      var _ =
          KVGrpc.newBlockingStub(channels.in(keyspace, client))
              .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
              .put(PutRequest.newBuilder().setKey(key).setValue(VALUE).build());
    } catch (StatusRuntimeException failed) {
      if (failures.sum() == 0) {
        print("first failure: %s", failed.getStatus());
      }
      failures.increment();
    }
  }

  private void compare(int shards, double prepare) {
    var _ = puts(ONE, CLIENTS, prepare);
    var _ = puts(MANY, CLIENTS, prepare);
    for (int round = 0; round < ROUNDS; round++) {
      var one = puts(ONE, CLIENTS, seconds);
      var many = puts(MANY, CLIENTS, seconds);
      print(
          "puts of %d clients: %,.0f/s in %d shards, %,.0f/s in one, ratio %.2f",
          CLIENTS, many.rate(), shards, one.rate(), many.rate() / one.rate());
    }
    print("failed puts: %d", failures.sumThenReset());
  }

  private void balance(BenchCluster cluster) {
    // The balancer compares bytes, and the single shard has as many as all others together.
    var _ =
        KeyspacesGrpc.newBlockingStub(channels.get(0))
            .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
            .drop(DropKeyspaceRequest.newBuilder().setName(ONE).build());
    var before = puts(MANY, STEADY_CLIENTS, 2 * seconds);
    long start = System.nanoTime();
    cluster.addVoter();
    var during = new ArrayList<Long>();
    double elapsed;
    List<Integer> replicas;
    do {
      during.addAll(puts(MANY, STEADY_CLIENTS, 1).nanos());
      elapsed = (System.nanoTime() - start) / 1e9;
      replicas = replicas();
    } while (!isBalanced(replicas) && elapsed < BALANCE_SECONDS);
    var meanwhile = new ClosedLoop(during.stream().sorted().toList(), elapsed);
    var after = puts(MANY, STEADY_CLIENTS, 2 * seconds);
    print("%.0f s after a fourth node joined, the nodes have %s replicas", elapsed, replicas);
    print(
        "p99 of %d clients: %.1f ms before, %.1f ms meanwhile, %.1f ms after; slowest %,.0f ms",
        STEADY_CLIENTS,
        before.millis(0.99),
        meanwhile.millis(0.99),
        after.millis(0.99),
        meanwhile.millis(1));
    print("failed puts: %d", failures.sum());
  }

  private List<Integer> replicas() {
    return PlacementGrpc.newBlockingStub(channels.get(0))
        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
        .listNodes(ListNodesRequest.getDefaultInstance())
        .getNodesList()
        .stream()
        .map(Node::getReplicas)
        .toList();
  }

  /// Whether all four nodes have the mean number of replicas, plus or minus one.
  private static boolean isBalanced(List<Integer> replicas) {
    var counts = replicas.stream().mapToInt(Integer::intValue).summaryStatistics();
    return counts.getCount() > BenchCluster.NODES && counts.getMax() - counts.getMin() <= 2;
  }

  private static void print(String format, Object... values) {
    System.out.printf(Locale.ROOT, format + "%n", values);
  }
}
