package io.concordkv.cli.sharded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.client.transaction.TransactionIsolation;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The Java client with sharded keyspaces of three servers. Each test has a keyspace of its own.
final class ShardedClientIT {
  private static final int SHARDS = 8;
  private static final String PASSED_ON = "concordkv_server_proxied_calls_total ";

  @RegisterExtension static final TestCluster NODES = TestCluster.of("sharded-client", 3);

  private ClientOptions options() {
    return ClientOptions.of(
            IntStream.range(0, 3)
                .mapToObj(i -> "127.0.0.1:" + NODES.clientPort(i))
                .toArray(String[]::new))
        .withCallTimeout(Duration.ofSeconds(20));
  }

  /// Creates a sharded keyspace and returns a client of it.
  private ConcordClient create(String name, int replicas) {
    try (var client = ConcordClient.open(options())) {
      var settings = KeyspaceSettings.newBuilder().setReplicas(replicas).build();
      var _ =
          client
              .keyspaces()
              .createSharded(name, settings, SHARDS, Partitioning.getDefaultInstance());
    }
    return ConcordClient.open(options().withKeyspace(name));
  }

  /// The number of calls that members have passed on to others.
  private long passedOn() {
    return IntStream.range(0, 3)
        .mapToLong(i -> {
          try (var http = HttpClient.newHttpClient()) {
            var url = URI.create("http://127.0.0.1:" + NODES.clientPort(i) + "/metrics");
            return http.send(
                    HttpRequest.newBuilder(url).build(), HttpResponse.BodyHandlers.ofLines())
                .body()
                .filter(line -> line.startsWith(PASSED_ON))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(PASSED_ON.length())))
                .sum();
          } catch (IOException e) {
            throw new AssertionError(e);
          } catch (InterruptedException e) {
            throw new AssertionError(e);
          }
        })
        .sum();
  }

  private static List<String> keys(Iterable<KeyValue> pairs) {
    return StreamSupport.stream(pairs.spliterator(), false)
        .map(pair -> pair.getKey().toStringUtf8())
        .toList();
  }

  /// With one replica for each shard, all other members must pass a call on.
  @Test
  void calls_about_one_key_go_to_the_member_with_its_shard() {
    try (var client = create("direct", 1)) {
      Eventually.holds(
          "the client knows all shards",
          Duration.ofSeconds(30),
          () -> {
            long before = passedOn();
            for (int i = 0; i < 50; i++) {
              var key = "key/" + i;
              client.kv().put(key, Integer.toString(i));
              assertThat(client.kv().get(key)).isPresent();
              client.kv().txn(new KvBatch().ifPresent(key).put(key, "again"));
              assertThat(client.kv().delete(key).getDeleted()).isEqualTo(1);
            }
            return passedOn() == before;
          });
    }
  }

  @Test
  void a_scan_returns_the_keys_of_all_shards_in_order() {
    try (var client = create("scanned", 0)) {
      var expected = new ArrayList<String>();
      IntStream.range(1000, 1700).forEach(i -> expected.add("app/" + i));
      try (var threads = Executors.newFixedThreadPool(32)) {
        expected.forEach(key -> threads.execute(() -> client.kv().put(key, "v")));
      }
      client.kv().put("other", "v");
      var scan = client.kv().scanPrefix("app/");
      client.kv().deletePrefix("app/");
      assertThat(keys(scan)).isEqualTo(expected);
      assertThat(scan.cursor()).hasSize(SHARDS);
      assertThat(keys(client.kv().scanPrefix("app/"))).isEmpty();

      client.kv().put("a", "1");
      client.kv().put("b", "2");
      var found =
          client
              .kv()
              .getAll(List.of("b", "a", "c").stream().map(ByteString::copyFromUtf8).toList());
      assertThat(keys(found.values())).containsExactly("b", "a");
    }
  }

  /// The watching client loses its member twice.
  @Tag("long")
  @Test
  void a_watch_continues_exactly_after_a_lost_member() throws InterruptedException {
    NODES.separate(1);
    NODES.separate(2);
    try (var client = create("watched", 0)) {
      client.kv().put("app/0", "before");
      var pairs = client.kv().scanPrefix("app/");
      Map<String, List<Long>> seen = new HashMap<>();
      try (var watcher = client.watch().after(pairs)) {
        for (int round = 1; round <= 3; round++) {
          for (int i = 0; i < 100; i++) {
            client.kv().put("app/" + i, Integer.toString(round));
          }
          // The next round is written while this member is away.
          if (round < 3) {
            NODES.kill(round);
          }
          while (seen.values().stream().mapToInt(List::size).sum() < 100 * round) {
            for (var event : watcher.next().getEventsList()) {
              assertThat(event.getType()).isEqualTo(Event.EventType.PUT);
              seen.computeIfAbsent(event.getKv().getKey().toStringUtf8(), _ -> new ArrayList<>())
                  .add(Long.parseLong(event.getKv().getValue().toStringUtf8()));
            }
          }
          if (round < 3) {
            NODES.restart(round);
            NODES.server(round).awaitReady(TestCluster.READY);
          }
        }
        assertThat(seen).hasSize(100);
        assertThat(seen.values()).allMatch(List.of(1L, 2L, 3L)::equals);

        client.kv().put("app/later", "4");
        try (var resumed = client.watch().resume(PrefixRange.of("app/"), watcher.cursor())) {
          assertThat(resumed.next().getEvents(0).getKv().getKey().toStringUtf8())
              .isEqualTo("app/later");
        }
      }
    }
  }

  @Test
  void transactions_cover_several_shards_and_plain_keyspaces() {
    try (var client = create("orders", 0);
        var plain = ConcordClient.open(options())) {
      var _ =
          plain
              .keyspaces()
              .create("stock", KeyspaceSettings.newBuilder().setTransactions(true).build());
      int written =
          plain.transact(
              TransactionIsolation.SERIALIZABLE,
              tx -> {
                int next = tx.scanPrefix("orders", "order/").size();
                for (int i = 0; i < 5; i++) {
                  tx.put("orders", "order/" + (next + i), "new");
                }
                tx.put("stock", "reserved", Integer.toString(next + 5));
                return next + 5;
              });
      assertThat(written).isEqualTo(5);
      assertThat(keys(client.kv().scanPrefix("order/"))).hasSize(5);

      assertThatThrownBy(() ->
              client.kv().txn(new KvBatch().put("order/0", "a").put("order/1", "b").put("x", "c")))
          .isInstanceOf(ClientException.Rejected.class)
          .hasMessageContaining("client.transact");
    }
  }
}
