package io.concordkv.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.airlift.compress.v3.snappy.SnappyJavaDecompressor;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.series.SeriesClient;
import io.concordkv.proto.v1.CreateSeriesRequest;
import io.concordkv.proto.v1.RemoteReadRequest;
import io.concordkv.proto.v1.RemoteReadResponse;
import io.concordkv.proto.v1.RemoteSeries;
import io.concordkv.proto.v1.SeriesPoints;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Series at the limits of a quota and of a heap.
final class SeriesSpaceIT {
  private static List<SeriesPoints> scrape(int series, long firstMillis, int count, Random random) {
    return IntStream.range(0, series)
        .mapToObj(i -> {
          var points = SeriesPoints.newBuilder().setName("m").putLabels("n", "" + i);
          LongStream.range(0, count)
              .forEach(k -> points.addTimes(firstMillis + k).addValues(random.nextDouble()));
          return points.build();
        })
        .toList();
  }

  private static boolean fits(SeriesClient series, List<SeriesPoints> points) {
    try {
      return series.append(points).getExpired() == 0;
    } catch (ClientException.Rejected e) {
      assertThat(e).hasMessageContaining("space exceeded");
      return false;
    }
  }

  @Test
  void retention_frees_a_full_keyspace_and_writes_resume(@TempDir Path directory) {
    fillAndExpire(directory, "--partitions=1", "--pack-after=1s");
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({
    "--partitions=0,--pack-after=1s",
    "--partitions=0,--pack-after=1d",
    "--shards=2,--pack-after=1d"
  })
  void writes_resume_in_each_layout(String layout, String packing, @TempDir Path directory) {
    fillAndExpire(directory, layout, packing);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--partitions=0", "--partitions=1"})
  void a_shorter_retention_frees_points_without_an_alarm(String layout, @TempDir Path directory) {
    try (var server = new DataServer(directory)) {
      server.run("", "series", "create", "q", layout, "--pack-after=1d").succeeded();
      var series = server.client("q").series();
      var now = Instant.now();
      for (int days : List.of(30, 3, 0)) {
        series.append("m", Map.of("days", "" + days), now.minus(Duration.ofDays(days)), 1);
      }
      server.run("", "series", "alter", "q", "--retention=7d").succeeded();
      Eventually.holds("two series", DataServer.PATIENCE, () -> series.list("m").size() == 2);
      server.run("", "series", "alter", "q", "--retention=1d").succeeded();
      Eventually.holds("one series", DataServer.PATIENCE, () -> series.list("m").size() == 1);
    }
  }

  @Tag("long")
  @Test
  void a_deletion_frees_points_that_are_not_packed(@TempDir Path directory) {
    fillAndFree(directory, "--partitions=1", "--pack-after=1d", "series", "delete", "q", "m");
  }

  private static void fillAndExpire(Path directory, String layout, String packing) {
    fillAndFree(directory, layout, packing, "series", "alter", "q", "--retention=1d");
  }

  private static void fillAndFree(
      Path directory, String layout, String packing, String... command) {
    try (var server = new DataServer(directory)) {
      server.run("", "series", "create", "q", layout, packing).succeeded();
      server.run("", "keyspace", "alter", "q", "--quota-bytes=300000").succeeded();
      var series = server.client("q").series();
      var random = new Random(1);
      var now = Instant.now();
      series.append("kept", Map.of(), now, 7);
      for (int round = 0; fits(series, scrape(20, 100L * round, 100, random)); round++) {
        assertThat(round).isLessThan(100);
      }
      server.run("", command).succeeded();
      Eventually.holds(
          "expired series vanish", DataServer.PATIENCE, () -> series.list("m").isEmpty());
      // One shard stores its part of an append that another refuses. Retries during an alarm would
      // fill it with points that do not expire.
      var maintenance = server.client("q").maintenance();
      Eventually.holds(
          "writes resume",
          DataServer.PATIENCE,
          () ->
              maintenance.alarms().getAlarmsCount() == 0
                  && fits(series, scrape(20, now.toEpochMilli(), 100, random)));
      assertThat(series.range("kept", now, now.plusSeconds(1)).getFirst().getValuesList())
          .containsExactly(7.0);
    }
  }

  @Tag("long")
  @Test
  void a_small_heap_answers_a_remote_read_of_a_million_samples() throws IOException {
    try (var cluster = TestCluster.of("series-read", 1).withHeap(256).found();
        var root = cluster.client(DataServer.PATIENCE);
        var client =
            ConcordClient.open(
                ClientOptions.of(cluster.endpoint(0).toString())
                    .withKeyspace("m")
                    .withCallTimeout(DataServer.PATIENCE))) {
      root.series().create(CreateSeriesRequest.newBuilder().setName("m").build());
      var random = new Random(1);
      for (int first = 0; first < 800; first += 40) {
        client.series().append(scrape(1250, first, 40, random));
      }
      var http =
          URI.create("http://127.0.0.1:" + cluster.clientPort(0) + "/api/v1/read?keyspace=m")
              .toURL()
              .openConnection();
      http.setDoOutput(true);
      http.getOutputStream()
          .write(
              SeriesIT.snappy(
                  RemoteReadRequest.newBuilder()
                      .addQueries(RemoteReadRequest.Selection.newBuilder().setLastMillis(800))
                      .build()));
      try (var in = http.getInputStream()) {
        var body = in.readAllBytes();
        var plain = new byte[20 << 20];
        int size =
            new SnappyJavaDecompressor().decompress(body, 0, body.length, plain, 0, plain.length);
        var found =
            RemoteReadResponse.parser().parseFrom(plain, 0, size).getResults(0).getSeriesList();
        assertThat(found).map(RemoteSeries::getSamplesCount).hasSize(1250).containsOnly(800);
        assertThat(found).map(each -> each.getLabels(1).getValue()).isSorted();
      }
    }
  }
}
