package io.concordkv.cli.sharded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.client.transaction.TransactionPriority;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.Shard;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The errors of calls that need a shard on a member that is down.
final class UnavailableShardIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(8);
  private static final PrefixRange ALL = PrefixRange.of("");

  /// Each call gets a key of the shard.
  private static final Map<String, BiConsumer<ConcordClient, String>> CALLS =
      Map.of(
          "get", (client, key) -> client.kv().get(key),
          "put", (client, key) -> client.kv().put(key, ""),
          "scan", (client, _) -> client.kv().scanPrefix(""),
          "range",
              (client, _) ->
                  client
                      .kv()
                      .range(
                          RangeRequest.newBuilder()
                              .setKey(ALL.key())
                              .setRangeEnd(ALL.end())
                              .build()),
          "delete", (client, _) -> client.kv().deletePrefix("none/"),
          "snapshot", (client, _) -> client.kv().scanSnapshot(ALL),
          "copy", (client, _) -> client.watch().copy("").close(),
          // With a priority, a transaction uses the service `Store` in a single shard, too.
          "read", (client, key) -> client.transact(TransactionPriority.LOW, tx -> tx.get(key)));

  @Test
  void each_error_names_the_first_shard_of_a_stopped_member() {
    try (var nodes = TestCluster.of("stopped-shard", 3, "--balancing=off").found()) {
      var victim = prepare(nodes, false);
      nodes.member(victim.member).stop();

      var calls = new TreeMap<>(CALLS);
      calls.put(
          "commit",
          (client, key) ->
              client.transact(
                  TransactionPriority.LOW,
                  tx -> {
                    tx.put(key, "");
                    return true;
                  }));
      expectNamed(nodes, victim, calls);
    }
  }

  @Tag("long")
  @Test
  void each_error_names_the_shard_of_a_frozen_member() {
    try (var nodes = TestCluster.of("frozen-shard", 3, "--balancing=off").found()) {
      var victim = prepare(nodes, true);
      nodes.server(victim.member).freeze();
      try {
        expectNamed(nodes, victim, CALLS);
      } finally {
        nodes.server(victim.member).thaw();
      }
    }
  }

  private record Victim(Shard shard, int member, String key) {}

  private static Victim prepare(TestCluster nodes, boolean asProcess) {
    nodes.ok("keyspace create shop --shards=3 --replicas=1");
    var shard = nodes.client().keyspaces().describe("shop").getShards(0);
    int member =
        IntStream.range(0, 3)
            .filter(i ->
                nodes.client().maintenance().status(nodes.endpoint(i)).getHeader().getMemberId()
                    == shard.getPlacement(0))
            .findFirst()
            .orElseThrow();
    if (asProcess) {
      nodes.separate(member);
    }
    var kv = nodes.client(nodes.options(member).withKeyspace("shop")).kv();
    var key =
        IntStream.range(0, 100)
            .mapToObj(i -> "key/" + i)
            .filter(each -> kv.put(each, "").getHeader().getMemberId() == shard.getPlacement(0))
            .findFirst()
            .orElseThrow();
    return new Victim(shard, member, key);
  }

  private static void expectNamed(
      TestCluster nodes, Victim victim, Map<String, BiConsumer<ConcordClient, String>> calls) {
    var others = IntStream.range(0, 3).filter(i -> i != victim.member).boxed().toList();
    Eventually.holds(
        "default has a leader",
        TestCluster.READY,
        () -> others.stream().allMatch(i -> nodes.runAt(i, "put a 1").exit() == 0));
    var endpoints = IntStream.range(0, 3).mapToObj(nodes::endpoint).toList();
    var options =
        ClientOptions.of(endpoints)
            .withDialTimeout(TIMEOUT)
            .withCallTimeout(TIMEOUT)
            .withKeyspace("shop");
    var errors = new TreeMap<String, CompletableFuture<Throwable>>();
    calls.forEach((name, call) ->
        errors.put(
            name,
            CompletableFuture.supplyAsync(
                () -> catchThrowable(() -> call.accept(nodes.client(options), victim.key)),
                Thread::startVirtualThread)));

    assertThat(errors)
        .allSatisfy((name, error) ->
            assertThat(error.join())
                .as(name)
                .hasMessageContaining("shard " + victim.shard.getId() + " ")
                .hasMessageNotContaining("being split"));
  }
}
