package io.concordkv.cli.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.index.FieldConditions;
import io.concordkv.client.index.IndexAggregation;
import io.concordkv.client.index.IndexClient;
import io.concordkv.client.index.IndexFields;
import io.concordkv.client.index.IndexSearch;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.proto.v1.FieldCondition;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.testkit.Repetitions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class IndexFaultsIT {
  /// A multiple of 100, also in a sample.
  private static final int KEYS = Integer.getInteger("index.keys", Repetitions.of(3_750, 60_000));

  private static final Duration PATIENCE = IndexedServer.PATIENCE.multipliedBy(1 + KEYS / 500_000);

  private static ConcordClient client(TestCluster cluster, int member, String keyspace) {
    return ConcordClient.open(
        ClientOptions.of(List.of(cluster.endpoint(member)))
            .withDialTimeout(PATIENCE)
            .withCallTimeout(PATIENCE)
            .withKeyspace(keyspace));
  }

  private static void restart(TestCluster cluster, int member) {
    cluster.restart(member);
    cluster.server(member).awaitReady(PATIENCE);
  }

  /// A query may fail during a fault, but its response is never wrong.
  private static void check(ModelledItems items, ConcordClient client, int round) {
    Eventually.holds(
        "the index answers",
        PATIENCE,
        () -> {
          try {
            items.check(client, round);
            return true;
          } catch (ClientException.Rejected e) {
            assertThat(e.isTemporary()).as(e.toString()).isTrue();
            return false;
          }
        });
  }

  @Test
  void queries_equal_a_scan_through_kills_moves_and_damage() throws IOException {
    try (var cluster = TestCluster.start("index-faults", 3);
        var admin = cluster.client(PATIENCE);
        var writer = client(cluster, 0, "parts");
        var reader = client(cluster, 1, "parts")) {
      admin
          .keyspaces()
          .createSharded(
              "parts",
              KeyspaceSettings.newBuilder().setTransactions(true).build(),
              2,
              Partitioning.getDefaultInstance());
      var members =
          admin.cluster().members(false).getMembersList().stream()
              .map(member -> member.getID())
              .toList();
      var items = new ModelledItems(7);
      items.write(writer, "parts", 150);
      ModelledItems.declare(writer);
      for (int round = 0; round < 24; round++) {
        items.write(writer, "parts", 10);
        switch (round) {
          case 2 -> cluster.kill(1);
          case 5 -> restart(cluster, 1);
          case 7 -> admin.keyspaces().compact("parts");
          case 9 -> IndexedServer.damage(cluster.dataDirectory(1));
          case 8, 20 ->
              admin.placement().split(admin.keyspaces().describe("parts").getShards(0).getId());
          case 11 -> admin.keyspaces().place("parts", members.subList(0, 1));
          case 16 -> admin.keyspaces().place("parts", members.subList(1, 3));
          default -> {}
        }
        check(items, round >= 2 && round < 5 ? writer : reader, round);
      }
      anotherReplicaAnswers(cluster);
    }
  }

  private static void anotherReplicaAnswers(TestCluster cluster) throws IOException {
    cluster.kill(2);
    var indexes = cluster.dataDirectory(2).resolve("indexes");
    TestCluster.delete(indexes);
    Files.writeString(indexes, "no directory");
    restart(cluster, 2);
    try (var healthy = client(cluster, 0, "default");
        var broken = client(cluster, 2, "default")) {
      healthy.index("all").create("", IndexFields.text("$"));
      broken.kv().put("key", "word");
      assertThat(broken.index("all").search(IndexSearch.text("word")).getHitsCount()).isOne();
      assertThat(broken.index("all").describe().getStatus().getProblem()).contains("indexes");
    }
  }

  @Test
  void a_standby_follows_the_indexes_and_serves_them_after_a_failover(@TempDir Path directory)
      throws Exception {
    try (var east = new IndexedServer(directory.resolve("east"), "--initial-cluster-token=east")) {
      east.client().kv().put("a", "word");
      east.client().index("all").create("", IndexFields.text("$"));
      try (var west =
          new IndexedServer(
              directory.resolve("west"),
              "--initial-cluster-token=west",
              "--peer-cluster=east=http://" + east.address())) {
        east.close();
        east.restart(
            "--initial-cluster-token=east", "--peer-cluster=west=http://" + west.address());
        east.client().kv().put("b", "word");
        west.concord("standby follow east").succeeded();
        var search = "index search all word --keys-only --all";
        Eventually.holds(
            "the standby has the index",
            PATIENCE,
            () -> west.concord(search + " --serializable").out().equals("a\nb\n"));
        east.client().kv().delete("a");
        Eventually.holds(
            "it follows",
            PATIENCE,
            () -> west.concord(search + " --serializable").out().equals("b\n"));
        assertThat(west.concord(search + " --command-timeout=2s").exit()).isNotZero();
        assertThat(west.concord("index drop all --command-timeout=2s").exit()).isNotZero();

        east.close();
        west.concord("standby failover --yes --primary-is-stopped").succeeded();

        assertThat(west.concord(search).succeeded()).isEqualTo("b\n");
        west.client().kv().put("c", "word");
        assertThat(west.concord(search).succeeded()).isEqualTo("b\nc\n");
      }
    }
  }

  @Test
  void the_heaviest_queries_and_damage_fail_no_put_on_a_small_heap() throws Exception {
    try (var cluster =
            TestCluster.of("index-heap", 1)
                .withHeap(Integer.getInteger("index.heap", 128))
                .found();
        var client = cluster.client(PATIENCE);
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var index = client.index("all");
      index.create(
          "",
          IndexFields.text("t"),
          IndexFields.keyword("k"),
          IndexFields.number("n"),
          IndexFields.geo("g"));
      fill(client, KEYS);
      Eventually.holds(
          "the index has all keys",
          PATIENCE,
          () -> index.describe().getStatus().getIndexedKeys() == KEYS + 10);
      var answered = new AtomicInteger();
      var running = new ArrayList<Future<?>>();
      for (int i = 0; i < 6; i++) {
        heaviest(index)
            .forEach(query ->
                running.add(
                    threads.submit(() -> {
                      try {
                        query.run();
                        answered.incrementAndGet();
                      } catch (ClientException.Rejected e) {
                        assertThat(e.getMessage())
                            .containsAnyOf(
                                "too many requests", "the query is refused", "not ready", "memory");
                      }
                    })));
      }
      Eventually.holds(
          "all queries end",
          PATIENCE,
          () ->
              client.kv().put("beat", "{}").hasHeader()
                  && running.stream().allMatch(Future::isDone));
      for (var query : running) {
        query.get();
      }
      assertThat(answered).hasPositiveValue();
      assertThat(cluster.server(0).output()).doesNotContain("an index failed");

      IndexedServer.damage(cluster.dataDirectory(0));
      Eventually.holds(
          "the index is built again",
          PATIENCE,
          () -> {
            client.kv().put("beat", "{}");
            return cluster.server(0).output().contains("an index failed");
          });
      index.awaitReady(_ -> client.kv().put("beat", "{}"));
      assertThat(index.search(IndexSearch.text("common").withCount()).getCount()).isEqualTo(KEYS);
      client.kv().deletePrefix("k");
      Eventually.holds(
          "the keys leave the index",
          PATIENCE,
          () -> index.awaitReady(_ -> {}).getIndexedKeys() < 100);
      assertThat(index.search(IndexSearch.text("common")).getHitsList()).isEmpty();
    }
  }

  private static void fill(ConcordClient client, int keys) {
    for (int first = 0; first < keys; first += 100) {
      var batch = new KvBatch();
      for (int i = first; i < first + 100; i++) {
        batch.put(
            "k" + i,
            "{\"t\":\"common w%d\",\"k\":\"k%<d\",\"n\":[1e-300,%<d,-1e300],\"g\":{\"lat\":%d,\"lon\":%d}}"
                .formatted(i, i % 90, i % 179));
      }
      client.kv().txn(batch);
    }
    for (int i = 0; i < 10; i++) {
      client
          .kv()
          .put(
              "large" + i,
              "{\"t\":\"large %s\",\"n\":[%s0]}"
                  .formatted(words("x" + i + "x%d", 60_000), "1,".repeat(300_000)));
    }
  }

  private static String words(String pattern, int count) {
    return IntStream.range(0, count).mapToObj(pattern::formatted).collect(Collectors.joining("|"));
  }

  private static List<Runnable> heaviest(IndexClient index) {
    var zigzag =
        IntStream.range(0, 20_000)
            .mapToObj(i -> "[%s,%d]".formatted(i / 125.0, 1 + i % 2))
            .collect(Collectors.joining(","));
    var polygon =
        FieldConditions.inPolygon(
            "g", "{\"type\":\"Polygon\",\"coordinates\":[[[0,0]," + zigzag + ",[170,0],[0,0]]]}");
    var many =
        IntStream.range(0, 128)
            .mapToObj(i -> FieldConditions.above("n", i))
            .toArray(FieldCondition[]::new);
    return List.of(
        () -> index.aggregate(IndexAggregation.ofAll().groupBy("k").percentile("n", 50)),
        () -> index.aggregate(IndexAggregation.ofAll().groupBy("k").groupBy("n").sum("n")),
        () -> index.aggregate(IndexAggregation.ofAll().groupBy("n", 5).avg("n")),
        () ->
            index.search(IndexSearch.text(words("w%d*", 150)).limit(1000).withCount().highlight()),
        () -> index.search(IndexSearch.text(words("abcdefghijklmnopqrstuvwxyz%d~2", 8))),
        () -> index.search(IndexSearch.text("large x*").highlight().withFields().limit(3)),
        () -> index.search(IndexSearch.text("large")),
        () ->
            index.search(IndexSearch.all().where(many).orderBy("k").nearest("g", 0, 0).limit(1000)),
        () -> index.search(IndexSearch.all().where(polygon).withCount()));
  }
}
