package io.concordkv.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.transfer.RepeatedWrites;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.v1.CreateSeriesRequest;
import io.concordkv.proto.v1.RangeSeriesRequest;
import io.concordkv.proto.v1.SeriesColumn;
import io.concordkv.proto.v1.SeriesPoints;
import io.concordkv.proto.v1.SeriesSettings;
import io.concordkv.transport.LoopbackPorts;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class SeriesFaultsIT {
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  private static ConcordClient open(TestCluster cluster, int shards) {
    try (var root = cluster.client(PATIENCE)) {
      root.series()
          .create(
              CreateSeriesRequest.newBuilder()
                  .setName("metrics")
                  .setShards(shards)
                  .setSettings(SeriesSettings.newBuilder().setPackAfterMillis(1000))
                  .build());
    }
    return ConcordClient.open(
        ClientOptions.of(IntStream.range(0, cluster.size()).mapToObj(cluster::endpoint).toList())
            .withDialTimeout(PATIENCE)
            .withCallTimeout(PATIENCE)
            .withKeyspace("metrics"));
  }

  @Test
  void each_read_has_all_acknowledged_points_while_members_die_and_replicas_move() {
    try (var cluster = TestCluster.start("series-kills", 3);
        var client = open(cluster, 3);
        var root = cluster.client(PATIENCE)) {
      var random = new Random(1);
      var model = new TreeMap<Long, Double>();
      var fault = CompletableFuture.<Void>completedFuture(null);
      for (int round = 0; round < 120; round++) {
        if (round == 20 || round == 50) {
          int victim = round / 50;
          fault =
              fault.thenRunAsync(() -> {
                cluster.kill(victim);
                cluster.restart(victim);
                cluster.server(victim).awaitReady(PATIENCE);
              });
        } else if (round == 80) {
          fault.join();
          root.keyspaces()
              .alter(
                  "metrics",
                  io.concordkv.proto.v1.KeyspaceSettings.newBuilder().setReplicas(1).build());
        }
        var points = SeriesPoints.newBuilder();
        for (long time : random.longs(30, 0, 3000).toArray()) {
          points.addTimes(time).addValues(round);
          model.put(time, (double) round);
        }
        var _ =
            RepeatedWrites.run(() ->
                client
                    .series()
                    .append(
                        Stream.of("a", "b", "c", "d", "e")
                            .map(name -> points.setName(name).build())
                            .toList()));
        assertThat(
                RepeatedWrites.run(
                    () -> client.series().range(RangeSeriesRequest.getDefaultInstance())))
            .hasSize(5)
            .allMatch(each ->
                each.getTimesList().equals(List.copyOf(model.keySet()))
                    && each.getValuesList().equals(List.copyOf(model.values())));
      }
    }
  }

  @Test
  void members_that_create_the_same_series_at_once_give_each_one_number() {
    try (var cluster = TestCluster.inProcess("series-race", 3);
        var client = open(cluster, 2)) {
      IntStream.range(0, 3)
          .mapToObj(member ->
              CompletableFuture.runAsync(
                  () -> appendNewSeries(cluster, member), Thread::startVirtualThread))
          .toList()
          .forEach(CompletableFuture::join);
      assertThat(client.series().list("")).hasSize(1000);
      assertThat(client.series().range(RangeSeriesRequest.getDefaultInstance()))
          .hasSize(1000)
          .allMatch(each ->
              each.getValuesList().equals(Collections.nCopies(3, Double.valueOf(each.getName()))));
    }
  }

  private static void appendNewSeries(TestCluster cluster, int member) {
    try (var client =
        ConcordClient.open(
            ClientOptions.of(List.of(cluster.endpoint(member)))
                .withDialTimeout(PATIENCE)
                .withCallTimeout(PATIENCE)
                .withKeyspace("metrics"))) {
      for (int first = 0; first < 1000; first += 25) {
        client
            .series()
            .append(
                IntStream.range(first, first + 25)
                    .mapToObj(i ->
                        SeriesPoints.newBuilder()
                            .setName("" + i)
                            .addTimes(member)
                            .addValues(i)
                            .build())
                    .toList());
      }
    }
  }

  @Test
  void the_largest_calls_at_once_fit_into_a_small_heap_and_no_put_fails() {
    try (var cluster = TestCluster.of("series-load", 1).withHeap(160).found();
        var client = open(cluster, 2);
        var root = cluster.client(PATIENCE)) {
      var random = new Random(1);
      var calls = new ArrayList<Runnable>();
      for (int i = 0; i < 21; i++) {
        var points = SeriesPoints.newBuilder().setName("long").putLabels("n", "" + i % 7);
        random
            .longs(100_000, 0, 1L << 40)
            .forEach(time -> points.addTimes(time).addValues((double) (time % 100)));
        var append = List.of(points.build());
        var _ = RepeatedWrites.run(() -> client.series().append(append));
        calls.add(() -> client.series().append(append));
        calls.add(() ->
            client
                .series()
                .scan(
                    RangeSeriesRequest.newBuilder()
                        .setSelector("long{n='1',a!~'" + "\\pL".repeat(600) + "'}")
                        .build(),
                    _ -> {}));
        calls.add(() ->
            client
                .series()
                .append(
                    IntStream.range(0, 10_000)
                        .mapToObj(each ->
                            SeriesPoints.newBuilder()
                                .setName("s" + each)
                                .addTimes(1)
                                .addValues(1)
                                .build())
                        .toList()));
      }
      var all =
          CompletableFuture.allOf(
              calls.stream()
                  .map(call ->
                      CompletableFuture.runAsync(
                          () -> {
                            try {
                              call.run();
                            } catch (ClientException.Rejected refused) {
                              assertThat(refused.isTemporary()).as(refused.getMessage()).isTrue();
                            }
                          },
                          Thread::startVirtualThread))
                  .toArray(CompletableFuture[]::new));
      Eventually.holds(
          "all calls end", PATIENCE, () -> root.kv().put("probe", "").hasHeader() && all.isDone());
      all.join();
      var counts =
          client
              .series()
              .range(
                  "long",
                  Instant.EPOCH,
                  Instant.ofEpochMilli(1L << 40),
                  Duration.ofMillis(1L << 40),
                  SeriesColumn.Measure.COUNT);
      assertThat(counts).hasSize(7).allMatch(each -> each.getColumns(0).getValues(0) == 300_000);
      assertThat(cluster.server(0).output()).doesNotContain("OutOfMemory", "level=ERROR");
    }
  }

  @Test
  void a_standby_has_the_series_and_packs_them_after_a_switchover(@TempDir Path directory) {
    var ports = LoopbackPorts.free(4);
    var peers =
        "--peer-cluster=east=http://127.0.0.1:%d,west=http://127.0.0.1:%d"
            .formatted(ports.get(0), ports.get(2));
    try (var east = new DataServer(directory.resolve("east"), ports.subList(0, 2), peers);
        var west = new DataServer(directory.resolve("west"), ports.subList(2, 4), peers);
        var client =
            ConcordClient.open(
                ClientOptions.of(west.url, east.url)
                    .withKeyspace("metrics")
                    .withCallTimeout(PATIENCE))) {
      east.run("", "series", "create", "metrics", "--shards=2", "--pack-after=1s").succeeded();
      west.run("", "standby", "follow", "east").succeeded();
      Eventually.holds(
          "a copy",
          PATIENCE,
          () -> west.run("", "standby", "status").out().contains("copy: complete"));
      east.run("", "series", "alter", "metrics", "--retention=200y").succeeded();
      for (int i = 0; i < 100; i++) {
        client.series().append("a", Map.of(), Instant.ofEpochMilli(i % 25), i);
        if (i == 89) {
          east.run("", "standby", "switchover").succeeded();
        }
      }
      Eventually.holds(
          "no tails",
          PATIENCE,
          () -> !west.client("metrics").kv().scanPrefix("b/").iterator().hasNext());
      assertThat(
              client
                  .series()
                  .range(RangeSeriesRequest.getDefaultInstance())
                  .getFirst()
                  .getValuesList())
          .isEqualTo(IntStream.range(75, 100).asDoubleStream().boxed().toList());
      assertThat(west.run("", "series", "list").out()).contains("73000d");
      assertThat(
              east.run("", "series", "append", "metrics", "a", "1", "--command-timeout=2s").exit())
          .isNotZero();
    }
  }
}
