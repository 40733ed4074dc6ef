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
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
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
          plain.transact(tx -> {
            int next = tx.in("orders").scanPrefix("order/").size();
            for (int i = 0; i < 5; i++) {
              tx.in("orders").put("order/" + (next + i), "new");
            }
            tx.in("stock").put("reserved", Integer.toString(next + 5));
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

  @Test
  void a_block_without_a_key_has_the_limits_of_a_commit_after_a_scan_of_one_shard() {
    var byTag = Partitioning.newBuilder().setInput(Partitioning.Input.TAG).build();
    var _ =
        NODES
            .client()
            .keyspaces()
            .createSharded("tagged", KeyspaceSettings.getDefaultInstance(), 2, byTag);
    try (var client = ConcordClient.open(options().withKeyspace("tagged"))) {
      var runs = new ArrayList<Integer>();
      for (int keys : new int[] {60, 1100}) {
        var prefix = "{" + keys + "}/";
        var padding = "k".repeat(keys == 60 ? 5000 : 0);
        for (int first = 0; first < keys; first += 20) {
          var batch = new KvBatch();
          IntStream.range(first, first + 20).forEach(i -> batch.put(prefix + i + padding, ""));
          var _ = client.kv().txn(batch);
        }
        client.transact(tx -> {
          runs.add(tx.scanPrefix(prefix).size());
          tx.put(prefix + "large", "v".repeat(1 << 20));
          return null;
        });
      }
      assertThat(runs).containsExactly(60, 1100);
    }
  }

  /// Records the method and the address of each call, and lets calls to one address fail.
  private static final class Traffic implements ClientInterceptor {
    final List<Map.Entry<String, String>> calls = new CopyOnWriteArrayList<>();
    final ManagedChannel closed =
        NettyChannelBuilder.forTarget(NODES.address(0)).usePlaintext().build().shutdownNow();
    volatile String unreachable = "";
    volatile boolean lists = true;

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      var name = String.valueOf(method.getBareMethodName());
      calls.add(Map.entry(name, next.authority()));
      boolean fails = next.authority().equals(unreachable) || (!lists && name.equals("List"));
      return (fails ? closed : next).newCall(method, options);
    }

    String last(String method) {
      return calls.stream()
          .filter(call -> call.getKey().equals(method))
          .toList()
          .getLast()
          .getValue();
    }
  }

  private ConcordClient open(String keyspace, Traffic traffic) {
    return ConcordClient.open(
        options().withKeyspace(keyspace), channel -> channel.intercept(traffic));
  }

  private static long id(int member) {
    return NODES.client().maintenance().status(NODES.endpoint(member)).getHeader().getMemberId();
  }

  /// Puts a key until `member` leads its shard and gets the put.
  private static void awaitPutAt(int member, ConcordClient client, Traffic traffic) {
    long id = id(member);
    Eventually.holds(
        "the leader gets the puts",
        TestCluster.READY,
        () -> {
          var shard = NODES.client().keyspaces().describe("hinted").getShards(0);
          if (shard.getLeader() != id) {
            try {
              NODES.client().inspection().transferLeader(shard.getId(), shard.getLeader(), id);
            } catch (ClientException outdated) {
              // The next round knows the current leader.
            }
            return false;
          }
          client.kv().put("k", "v");
          return traffic.last("Put").equals(NODES.address(member));
        });
  }

  @Test
  void hints_alone_lead_calls_to_a_new_leader_and_back_to_one_that_was_unreachable() {
    NODES.ok("keyspace create hinted --shards=1");
    var traffic = new Traffic();
    try (var client = open("hinted", traffic)) {
      awaitPutAt(1, client, traffic);
      awaitPutAt(2, client, traffic);
      traffic.lists = false;

      awaitPutAt(1, client, traffic);
      traffic.unreachable = NODES.address(1);
      client.kv().put("k", "v");
      assertThat(traffic.last("Put")).isNotEqualTo(NODES.address(1));
      traffic.unreachable = "";
      awaitPutAt(1, client, traffic);
    }
  }

  /// A client knows only the leaders of its own keyspace.
  @Test
  void the_commits_in_another_keyspace_reach_all_members() {
    create("spread", 0).close();
    create("other", 0).close();
    var commit = CommitRequest.newBuilder();
    commit
        .addWritesBuilder()
        .setKeyspace("other")
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8("k"));
    var used = new HashSet<String>();

    for (int clients = 0; clients < 60 && used.size() < NODES.size(); clients++) {
      var traffic = new Traffic();
      try (var client = open("spread", traffic)) {
        for (int i = 0; i < 10; i++) {
          client.internal().store().commit(commit.build());
        }
        used.add(traffic.last("Commit"));
      }
    }

    assertThat(used).hasSize(NODES.size());
  }

  /// Only that member can release the locks before they expire.
  @Test
  void a_transaction_stays_with_the_member_that_has_its_locks() {
    create("locked", 0).close();
    var traffic = new Traffic();
    try (var client = open("locked", traffic)) {
      for (int member = 0; member < NODES.size(); member++) {
        var address = NODES.address(member);
        var commit = CommitRequest.newBuilder();
        commit.getRankBuilder().setNode(id(member)).setNumber(1);
        commit.addWritesBuilder().getPutBuilder().setKey(ByteString.copyFromUtf8("k"));
        Eventually.holds(
            "the member of the rank gets the commit",
            TestCluster.READY,
            () -> {
              var _ = client.kv().get("k");
              client.internal().store().commit(commit.build());
              return traffic.last("Commit").equals(address);
            });
      }
    }
  }
}
