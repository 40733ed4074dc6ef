package io.concordkv.cli.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnknownFieldSet;
import io.airlift.compress.v3.snappy.SnappyJavaCompressor;
import io.airlift.compress.v3.snappy.SnappyJavaDecompressor;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.series.SeriesClient;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.AppendSeriesRequest;
import io.concordkv.proto.v1.CreateSeriesRequest;
import io.concordkv.proto.v1.RangeSeriesRequest;
import io.concordkv.proto.v1.RemoteReadRequest;
import io.concordkv.proto.v1.RemoteReadResponse;
import io.concordkv.proto.v1.RemoteSeries;
import io.concordkv.proto.v1.RemoteSeriesList;
import io.concordkv.proto.v1.SeriesColumn.Measure;
import io.concordkv.proto.v1.SeriesPoints;
import io.concordkv.proto.v1.SeriesSettings;
import io.concordkv.series.points.SelectorText;
import io.concordkv.series.points.SeriesPartition;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SeriesIT {
  private static final Instant END = Instant.parse("2100-01-01T00:00:00Z");

  private DataServer server;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    server = new DataServer(directory);
  }

  @AfterAll
  void stop() {
    server.close();
  }

  private SeriesClient create(String name, int shards, long packAfterMillis) {
    server
        .client("default")
        .series()
        .create(
            CreateSeriesRequest.newBuilder()
                .setName(name)
                .setShards(shards)
                .setSettings(SeriesSettings.newBuilder().setPackAfterMillis(packAfterMillis))
                .build());
    return server.client(name).series();
  }

  private void awaitNoKeys(String keyspace, String prefix) {
    Eventually.holds(
        "no keys " + prefix,
        DataServer.PATIENCE,
        () -> !server.client(keyspace).kv().scanPrefix(prefix).iterator().hasNext());
  }

  @Test
  void the_examples_of_the_manual_run() throws IOException {
    server.runExamples("docs/develop/time-series.md");
    var options = server.options;
    try (var client = ConcordClient.open(options.withKeyspace("metrics"))) {
      var now = Instant.now();
      client.series().append("load", Map.of("host", "a"), now.minusSeconds(5), 0.5);
      var found =
          client
              .series()
              .range("load", now.minusSeconds(3600), now, Duration.ofMinutes(1), Measure.MAX);
      double highest = found.get(0).getColumns(0).getValues(0);
      assertThat(highest).isEqualTo(0.5);
    }
    var example =
        Files.readString(DataServer.ROOT.resolve("docs/develop/time-series.md"))
            .split("```java|}\n```", -1)[1];
    assertThat(
            Files.readString(
                DataServer.ROOT.resolve(
                    "testing/system/src/test/java/io/concordkv/cli/data/SeriesIT.java")))
        .containsIgnoringWhitespaces(example);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 16})
  void ranges_and_steps_equal_a_model_before_and_after_packing(int partitions) {
    var name = "model" + partitions;
    server
        .run(
            "",
            "series",
            "create",
            name,
            "--shards=2",
            "--pack-after=1s",
            "--partitions=" + partitions)
        .succeeded();
    var series = server.client(name).series();
    var random = new Random(1);
    var model = new TreeMap<Long, Double>();
    for (int count : List.of(70_000, 3000)) {
      awaitNoKeys(name, partitions == 0 ? "t/" : "b/");
      var points = SeriesPoints.newBuilder().setName("a");
      random
          .longs(count, -500_000, 500_000)
          .forEach(time -> {
            double value = random.nextInt(-99, 99);
            model.put(time, value);
            points.addTimes(time).addValues(value);
          });
      series.append(List.of(points.build()));
      var raw = series.range(RangeSeriesRequest.getDefaultInstance()).getFirst();
      assertThat(
              raw.getTimesList().equals(List.copyOf(model.keySet()))
                  && raw.getValuesList().equals(List.copyOf(model.values())))
          .isTrue();
    }
    for (long step : List.of(70L, 400_000L)) {
      long from = Objects.requireNonNull(model.ceilingKey(-495_000L));
      long to = model.lastKey();
      var found =
          series
              .range(
                  "a",
                  Instant.ofEpochMilli(from),
                  Instant.ofEpochMilli(to),
                  Duration.ofMillis(step),
                  Arrays.copyOf(Measure.values(), 7))
              .getFirst();
      assertThat(found.getTimesList())
          .isEqualTo(
              model.subMap(from, to).keySet().stream()
                  .map(time -> Math.floorDiv(time, step) * step)
                  .distinct()
                  .toList());
      IntStream.range(0, found.getTimesCount())
          .forEach(row -> {
            var values =
                List.copyOf(
                    model
                        .subMap(
                            Math.max(from, found.getTimes(row)),
                            Math.min(to, found.getTimes(row) + step))
                        .values());
            double sum = values.stream().reduce(0.0, Double::sum);
            assertThat(
                    found.getColumnsList().stream().map(column -> column.getValues(row)).toList())
                .isEqualTo(
                    List.of(
                        sum / values.size(),
                        (double) values.size(),
                        sum,
                        Collections.min(values),
                        Collections.max(values),
                        values.getFirst(),
                        values.getLast()));
          });
    }
  }

  @Test
  void import_reads_no_date_as_a_number_of_1976() {
    var series = create("digits", 0, 300_000);
    for (var time : List.of("202603011000", "2026030110", "20260301100")) {
      assertThat(
              server
                  .run("time,a\n" + time + ",1\n", "series", "import", "digits", "-", "--values=a")
                  .err())
          .contains("--time-format");
    }
    assertThat(series.list("")).isEmpty();
    for (var format : List.of("digits", "milliseconds")) {
      server
          .run(
              "time,a\n202603011000,1\n",
              "series",
              "import",
              "digits",
              "-",
              "--values=a",
              "--time-zone=Asia/Shanghai",
              "--time-format=" + format)
          .succeeded();
    }
    assertThat(series.range("a", Instant.EPOCH, END).getFirst().getTimesList())
        .containsExactly(202603011000L, Instant.parse("2026-03-01T02:00:00Z").toEpochMilli());
    assertThat(server.run("", "series", "range", "digits", "a", "--from=202603011000").err())
        .contains("2026-01-31");
  }

  @Tag("long")
  @Test
  void a_split_loses_no_append_and_hides_no_point() {
    var series = create("split", 1, 1000);
    var root = server.client("default");
    var shard = Long.toString(root.keyspaces().describe("split").getShards(0).getId());
    var split =
        CompletableFuture.runAsync(
            () -> server.run("", "shard", "split", shard).succeeded(), Thread::startVirtualThread);
    for (int round = 1, after = 0; after < 2; round++) {
      after += split.isDone() ? 1 : 0;
      var points =
          SeriesPoints.newBuilder().addTimes(0).addValues(round).addTimes(round).addValues(0);
      series.append(
          Stream.of("a", "b", "c", "d").map(name -> points.setName(name).build()).toList());
      assertThat(series.range("", Instant.EPOCH, END))
          .hasSize(4)
          .allMatch(each ->
              each.getValues(0) == points.getValues(0)
                  && each.getTimesCount() == points.getTimes(1) + 1);
    }
    split.join();
    assertThat(root.keyspaces().describe("split").getShardsCount()).isEqualTo(2);
    awaitNoKeys("split", "b/");
  }

  @Test
  void lists_have_each_series_of_all_shards_once() {
    var series = create("many", 2, 300_000);
    series.append(
        IntStream.range(0, 300)
            .mapToObj(i ->
                SeriesPoints.newBuilder()
                    .setName("a")
                    .putLabels("n", "" + i)
                    .putLabels("long", "x".repeat(2500))
                    .addTimes(1)
                    .addValues(i)
                    .build())
            .toList());
    assertThat(series.delete("{n=~'1.'}")).isEqualTo(10);
    assertThat(series.list("")).hasSize(290).doesNotHaveDuplicates();
    assertThat(series.range("", Instant.EPOCH, END))
        .hasSize(290)
        .allMatch(each ->
            each.getValuesList().equals(List.of(Double.valueOf(each.getLabelsOrThrow("n")))));
    assertThat(series.range("a{n=~'.?7'}", Instant.EPOCH, END))
        .hasSize(9)
        .allMatch(each -> each.getValues(0) == Integer.parseInt(each.getLabelsOrThrow("n")));
  }

  @Test
  void expired_points_vanish_at_once_and_their_keys_and_history_later() {
    var series = create("short", 0, 1000);
    var old = Instant.now().minus(Duration.ofDays(2));
    series.append("old", Map.of(), old, 1);
    series.append("new", Map.of(), Instant.now(), 1);
    server.run("", "series", "alter", "short", "--retention=1d").succeeded();
    assertThat(series.range("", Instant.EPOCH, END))
        .map(SeriesPoints::getName)
        .containsExactly("new");
    assertThatThrownBy(() -> series.append("old", Map.of(), old, 2))
        .hasMessageContaining("older than the retention were not stored: 1");
    var late = SeriesPoints.newBuilder().setName("old").addTimes(old.toEpochMilli()).addValues(2);
    var skipping = AppendSeriesRequest.newBuilder().addSeries(late).setSkipExpired(true).build();
    assertThat(series.append(skipping).getExpired()).isOne();
    awaitNoKeys("short", "s/old");
    Eventually.holds(
        "compaction",
        DataServer.PATIENCE,
        () ->
            server
                .client("short")
                .kv()
                .rangeAsync(
                    RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setRevision(2)
                        .build())
                .handle((_, failure) -> String.valueOf(failure).contains("compacted"))
                .join());
    assertThat(server.client("short").kv().scanPrefix("i/")).hasSize(1);
  }

  @Test
  void wrong_calls_name_their_cause_and_change_nothing() {
    var series = create("wrong", 0, 300_000);
    var good = SeriesPoints.newBuilder().setName("a").addTimes(1).addValues(1).build();
    assertThatThrownBy(() -> server.client("default").series().append(List.of(good)))
        .hasMessageContaining("not for series");
    assertThatThrownBy(() ->
            server.client("default").series().alter("default", SeriesSettings.getDefaultInstance()))
        .hasMessageContaining("not for series");
    assertThatThrownBy(() -> create("wrong", 0, 1000)).isInstanceOf(ClientException.Rejected.class);
    assertThatThrownBy(() -> series.append(List.of(good, good.toBuilder().addTimes(2).build())))
        .hasMessageContaining("2 times, but 1 values");
    assertThatThrownBy(() ->
            series.append(List.of(good.toBuilder().setTimes(0, 1_800_000_000_000_000L).build())))
        .hasMessageContaining("use milliseconds");
    assertThatThrownBy(() -> series.delete("{a!='b'}")).hasMessageContaining("needs a name");
    assertThat(server.run("", "series", "alter", "wrong", "--retention=6M").err())
        .contains("m (minutes)");
    assertThat(series.list("")).isEmpty();
    series.append(List.of(good));
    var foreign = SeriesPartition.all(1).getFirst().batch(1, 1).toUtf8();
    server.client("wrong").kv().put(foreign, "text");
    assertThatThrownBy(() -> series.range("a", Instant.EPOCH, END)).hasMessageContaining(foreign);
    assertThat(series.delete("a")).isOne();
    assertThat(series.list("")).isEmpty();
    assertThatThrownBy(() ->
            server
                .client("default")
                .series()
                .alter("wrong", SeriesSettings.newBuilder().setPartitions(2).build()))
        .hasMessageContaining("cannot change");
  }

  static byte[] snappy(MessageLite message) {
    var plain = message.toByteArray();
    var out = new byte[2 * plain.length + 64];
    return Arrays.copyOf(
        out, new SnappyJavaCompressor().compress(plain, 0, plain.length, out, 0, out.length));
  }

  private static RemoteSeriesList samples(int count) {
    var series = RemoteSeries.newBuilder();
    series.addLabelsBuilder().setName("Zone").setValue("a");
    series.addLabelsBuilder().setName("__name__").setValue("up");
    IntStream.range(0, count)
        .forEach(i ->
            series.addSamples(
                RemoteSeries.Sample.newBuilder()
                    .setMillis(i)
                    .setValue(i == 0 ? Double.longBitsToDouble(0x7ff0000000000002L) : i)));
    return RemoteSeriesList.newBuilder().addSeries(series).build();
  }

  @Test
  void remote_read_returns_the_samples_of_remote_write() {
    create("remote", 0, 300_000);
    var write = "/api/v1/write?keyspace=remote";
    var samples = samples(50_000);
    var nameless = samples(1).getSeries(0).toBuilder().clearLabels();
    assertThat(
            server
                .post(write, snappy(samples.toBuilder().addSeries(0, nameless).build()))
                .statusCode())
        .isEqualTo(400);
    var query =
        RemoteReadRequest.newBuilder()
            .addQueries(
                RemoteReadRequest.Selection.newBuilder()
                    .setLastMillis(49_999)
                    .addAllMatchers(SelectorText.parse("up")));
    var body = server.post("/api/v1/read?keyspace=remote", snappy(query.build())).body();
    var plain = new byte[1 << 20];
    int size =
        new SnappyJavaDecompressor().decompress(body, 0, body.length, plain, 0, plain.length);
    assertThat(
            ByteString.copyFrom(plain, 0, size)
                .equals(RemoteReadResponse.newBuilder().addResults(samples).build().toByteString()))
        .isTrue();
    query.addAcceptedTypes(1).getQueriesBuilder(0).setFirstMillis(1).setLastMillis(3);
    assertThat(
            HexFormat.of()
                .formatHex(
                    server.post("/api/v1/read?keyspace=remote", snappy(query.build())).body()))
        .as("a frame of chunks")
        .isEqualTo(
            "38e0ba947a0a360a090a045a6f6e651201610a0e0a085f5f6e616d655f5f12027570"
                + "121908011003180122110003023ff000000000000001c25fff6c06");
    var small = snappy(samples(1));
    assertThat(server.post(write, small).statusCode()).isEqualTo(200);
    assertThat(server.post(write, samples(1).toByteArray()).statusCode()).isEqualTo(400);
    assertThat(server.post(write, new byte[] {-1, -1, -1, -1, 7}).statusCode()).isEqualTo(400);
    assertThat(server.post(write + "x", small).statusCode()).isEqualTo(404);
    assertThat(server.post(write, small, "Origin", "http://page.example").statusCode())
        .isEqualTo(403);
    assertThat(
            server
                .post(
                    write,
                    small,
                    "Content-Type",
                    "application/x-protobuf;proto=io.prometheus.write.v2.Request")
                .statusCode())
        .isEqualTo(415);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void a_long_list_of_values_selects_on_every_path(int shards) throws IOException {
    var name = "lists" + shards;
    var series = create(name, shards, 300_000);
    for (var instance : List.of("[fd00::7]:9100", "other")) {
      series.append("up", Map.of("instance", instance), Instant.EPOCH, 1);
    }
    IntFunction<String> selector =
        count ->
            IntStream.range(0, count)
                .mapToObj("\\[fd00::%d\\]:9100"::formatted)
                .collect(Collectors.joining("|", "up{instance=~`(", ")`}"));
    var text = selector.apply(20_000);
    assertThat(server.run("", "series", "range", name, text).succeeded()).hasLineCount(1);
    assertThat(series.list(text.replace("=~", "!~")))
        .map(each -> each.getLabelsOrThrow("instance"))
        .containsExactly("other");
    var json = "{\"selector\":\"" + text.replace("\\", "\\\\") + "\"}";
    assertThat(
            server
                .post(
                    "/v3/concordkv/series/range?keyspace=" + name,
                    json.getBytes(StandardCharsets.UTF_8))
                .body())
        .asString(StandardCharsets.UTF_8)
        .contains("[fd00::7]:9100")
        .doesNotContain("other");
    var query = RemoteReadRequest.newBuilder().addAcceptedTypes(1);
    query.addQueriesBuilder().addAllMatchers(SelectorText.parse(selector.apply(70_000)));
    assertThat(server.post("/api/v1/read?keyspace=" + name, snappy(query.build())).body())
        .asString(StandardCharsets.ISO_8859_1)
        .contains("[fd00::7]:9100")
        .doesNotContain("other");
    query.getQueriesBuilder(0).addAllMatchers(SelectorText.parse(selector.apply(70_000)));
    var tooLong = server.post("/api/v1/read?keyspace=" + name, snappy(query.build()));
    assertThat(tooLong.statusCode()).isEqualTo(400);
    assertThat(tooLong.body()).asString(StandardCharsets.UTF_8).contains("--max-request-bytes");
    assertThat(series.delete(text)).isOne();
  }

  private List<Long> dropped() throws IOException {
    try (var in = URI.create(server.url + "/metrics").toURL().openStream()) {
      var page = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      return Stream.of("expired_samples", "histograms", "exemplars", "metadata")
          .map(kind -> Pattern.compile("(?m)^concordkv_series_dropped_" + kind + "_total (\\d+)"))
          .map(line -> line.matcher(page).results().findFirst().orElseThrow().group(1))
          .map(Long::valueOf)
          .toList();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void remote_write_counts_everything_that_it_drops(int shards) throws IOException {
    var name = "dropping" + shards;
    server.run("", "series", "create", name, "--retention=30d", "--shards=" + shards).succeeded();
    var write = "/api/v1/write?keyspace=" + name;
    var entry = UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.EMPTY).build();
    var request =
        samples(4).toBuilder()
            .setUnknownFields(UnknownFieldSet.newBuilder().addField(3, entry).build());
    request
        .getSeriesBuilder(0)
        .addAllHistograms(Collections.nCopies(3, ByteString.EMPTY))
        .addAllExemplars(Collections.nCopies(2, ByteString.EMPTY))
        .addSamplesBuilder()
        .setMillis(System.currentTimeMillis());
    for (int round = 0; round < 2; round++) {
      var before = dropped();
      assertThat(server.post(write, snappy(request.build())).statusCode()).isEqualTo(400);
      var after = dropped();
      assertThat(IntStream.range(0, 4).mapToObj(i -> after.get(i) - before.get(i)))
          .containsExactly(4L, 3L, 2L, 1L);
      request.addSeriesBuilder().addSamplesBuilder();
    }
    assertThat(server.run("", "series", "range", name, "{__name__=~\".+\"}").succeeded())
        .hasLineCount(1);
    var series = request.getSeriesBuilder(0);
    request.removeSeries(2).removeSeries(1);
    Consumer<String> refused =
        cause ->
            assertThat(server.post(write, snappy(request.build())).body())
                .asString(StandardCharsets.UTF_8)
                .contains(cause);
    refused.accept("4 samples are older than the retention");
    series.clearSamples();
    refused.accept("3 native histograms");
    series.clearHistograms();
    refused.accept("2 exemplars");
    series.clearExemplars();
    assertThat(server.post(write, snappy(request.build())).statusCode()).isEqualTo(200);
    var version2 = UnknownFieldSet.newBuilder().addField(5, entry).build();
    assertThat(server.post(write, snappy(version2)).body())
        .asString(StandardCharsets.UTF_8)
        .contains("remote write 2.0");
  }

  @Test
  void append_changes_no_number_silently() {
    var series = create("numbers", 0, 300_000);
    for (var value : List.of("1e999", "1e-999")) {
      assertThat(server.run("", "series", "append", "numbers", "a", value).err())
          .contains("out of the range");
    }
    assertThat(series.list("")).isEmpty();
    assertThat(server.run("", "series", "append", "numbers", "a", "9007199254740993").err())
        .contains("rounded");
  }

  @Test
  void remote_write_stores_all_valid_samples_under_a_small_limit(@TempDir Path directory) {
    var request = samples(9000).toBuilder();
    for (int i = 0; i < 300; i++) {
      var series = samples(1).getSeries(0).toBuilder();
      series.addLabelsBuilder().setName("n").setValue(i + "x".repeat(200));
      request.addSeries(series);
    }
    var notUtf8 =
        UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.fromHex("ff")).build();
    try (var small =
        new DataServer(directory, LoopbackPorts.free(2), "--max-request-bytes=32768")) {
      for (int status : List.of(200, 400)) {
        var name = "m" + status;
        small.run("", "series", "create", name).succeeded();
        assertThat(
                small.post("/api/v1/write?keyspace=" + name, snappy(request.build())).statusCode())
            .isEqualTo(status);
        var stored = small.client(name).series().range("up", Instant.EPOCH, END);
        assertThat(stored.stream().mapToInt(each -> each.getTimesCount()).sum()).isEqualTo(9300);
        request
            .addSeriesBuilder(0)
            .addLabelsBuilder()
            .setUnknownFields(UnknownFieldSet.newBuilder().addField(2, notUtf8).build());
      }
    }
  }

  private int remoteWrite(String keyspace, String login) {
    return server
        .post(
            "/api/v1/write?keyspace=" + keyspace,
            snappy(samples(2)),
            "Authorization",
            "Basic " + Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8)))
        .statusCode();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void writers_cannot_read_and_readers_cannot_write(int shards) {
    var name = "guarded" + shards;
    var anonymous = create(name, shards, 300_000);
    var home = shards == 0 ? name : "default";
    var auth = server.client(home).auth();
    for (var user : List.of("root", "write", "read")) {
      auth.addUser(user, user);
      auth.addRole(user);
      auth.grantRole(user, user);
    }
    for (var user : List.of("write", "read")) {
      server
          .run("", "--keyspace=" + name, "role", "grant-permission", user, user, "", "--prefix")
          .succeeded();
    }
    auth.enable();
    try {
      var writer = server.client(name, "write").series();
      var reader = server.client(name, "read").series();
      writer.append("a", Map.of(), Instant.EPOCH, 1);
      Map.<String, Runnable>of(
              "write lacks read permission for prefix s/", () -> writer.list(""),
              "write lacks read permission for all keys",
                  () -> writer.range("a", Instant.EPOCH, END),
              "read lacks write permission for all keys", () -> reader.delete("a"),
              "user read lacks write permission for all keys",
                  () -> reader.append("a", Map.of(), Instant.EPOCH, 2))
          .forEach((text, refused) ->
              assertThatThrownBy(refused::run)
                  .hasMessageContainingAll(
                      "permission denied: user ", text + " in keyspace " + name));
      assertThatThrownBy(() -> anonymous.append("a", Map.of(), Instant.EPOCH, 3))
          .hasMessageContaining("user name is empty");
      assertThat(reader.range("a", Instant.EPOCH, END).getFirst().getValuesList())
          .containsExactly(1.0);
      assertThat(
              Stream.of("write:write", "write:write", "write:other", "read:read")
                  .map(login -> remoteWrite(name, login)))
          .containsExactly(200, 200, 401, 403);
      server.client(home, "root").auth().changePassword("write", "other");
      assertThat(remoteWrite(name, "write:write")).isEqualTo(401);
    } finally {
      server.client(home, "root").auth().disable();
    }
  }
}
