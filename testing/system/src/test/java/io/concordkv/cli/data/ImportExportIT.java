package io.concordkv.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.cli.programs.Ran;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ImportExportIT {
  private DataServer server;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    server = new DataServer(directory);
  }

  @AfterAll
  void stop() {
    server.close();
  }

  @Test
  void the_examples_of_the_manual_run() throws IOException {
    server.runExamples("docs/develop/import-export.md");
  }

  private List<?> pairs(String keyspace) {
    return server.client(keyspace).kv().scanPrefix("").stream()
        .map(pair -> Map.entry(pair.getKey(), pair.getValue()))
        .toList();
  }

  @Test
  void an_import_of_an_export_has_the_same_bytes() {
    server.client("default").keyspaces().create("source");
    server.run("", "keyspace", "create", "target", "--shards=2").succeeded();
    var source = server.client("source").kv();
    for (var text :
        List.of(
            "",
            " ",
            "=1+1",
            "'=1",
            "'a",
            "-5",
            "007",
            "NA",
            "null",
            "a,\"b\"\r\nc;d\te",
            "{\"a\":1.10}",
            "{\"a\": 1e3}",
            "{\"a\":1,\"a\":2}",
            "{\"a\":\"\\ud800\"}",
            "é😀")) {
      source.put(text + "k", text);
    }
    source.put("key", "value");
    source.put(" ", "");
    for (var format : List.of("csv", "jsonl")) {
      server
          .run(
              server.run("", "--keyspace=source", "export", "--format=" + format).succeeded(),
              "--keyspace=target",
              "import",
              "-")
          .succeeded();
      assertThat(pairs("target")).as(format).isEqualTo(pairs("source"));
      server.client("target").kv().deletePrefix("");
      source.put(ByteString.fromHex("ff00"), ByteString.fromHex("c328"));
    }
  }

  @Test
  void refused_rows_are_reported_by_line_and_the_others_are_stored() {
    var ran =
        server.run(
            "{\"id\":1}\n\n{\"id\":\n{}\n\n{\"id\":2,\"a\":\""
                + "x".repeat(1_600_000)
                + "\"}\n{\"id\":3.0}",
            "import",
            "-",
            "row/{{ID}}");
    assertThat(ran.exit()).isEqualTo(3);
    assertThat(ran.err())
        .contains(
            "line 3: invalid JSON",
            "line 4: the row has no ID",
            "line 6: etcdserver: request is too large",
            "rejected rows: 3");
    assertThat(server.client("default").kv().scanPrefix("row/"))
        .map(pair -> pair.getKey().toStringUtf8())
        .containsExactly("row/{1}", "row/{3.0}");
  }

  private KeyValue get(String keyspace, String key) {
    return server.client(keyspace).kv().get(key).orElseThrow();
  }

  private void create(String keyspace, int shards) {
    var words = "keyspace create " + keyspace + (shards == 0 ? "" : " --shards=" + shards);
    server.run("", words.split(" ", -1)).succeeded();
  }

  @ParameterizedTest
  @CsvSource({"jsonl,0,3", "csv,3,0"})
  void keys_keep_their_ttl_and_their_common_lease(String format, int fromShards, int toShards) {
    var from = "from-" + format;
    var to = "to-" + format;
    create(from, fromShards);
    create(to, toShards);
    var source = server.client(from);
    long shared = source.lease().grant(6000).getID();
    for (var key : List.of("b", "c", "d", "e")) {
      var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setLease(shared);
      source.kv().put(put.build());
    }
    source.kv().put("a", "permanent");
    source.kv().put("f", "alone", Duration.ofMinutes(50));

    var exported =
        server.run("", "--keyspace=" + from, "export", "--snapshot", "--format=" + format);
    var imported = server.run(exported.succeeded(), "--keyspace=" + to, "import", "-");
    assertThat(imported.succeeded()).contains("created: 6");
    assertThat(exported.err() + imported.err()).doesNotContain("warning");
    var leases = server.client(to).lease();
    assertThat(get(to, "a").getLease()).isZero();
    assertThat(leases.timeToLive(get(to, "f").getLease(), false).getTTL()).isBetween(1L, 3000L);
    assertThat(leases.timeToLive(get(to, "b").getLease(), false).getTTL()).isBetween(3001L, 6000L);
    leases.revoke(get(to, "b").getLease());
    assertThat(server.client(to).kv().scanPrefix("").texts()).containsOnlyKeys("a", "f");

    assertThat(server.run(exported.out(), "--keyspace=" + to, "import", "-", "--leased=skip").out())
        .contains("created: 0, replaced: 1, skipped: 5");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 4})
  void an_import_can_write_only_absent_keys_and_counts_its_effects(int shards) {
    var name = "jobs" + shards;
    create(name, shards);
    var kv = server.client(name).kv();
    var file =
        IntStream.range(0, 1000)
            .mapToObj(i -> "job/" + i + ",queued\n")
            .collect(Collectors.joining("", "key,value\n", ""));
    IntStream.range(0, 100).forEach(i -> kv.put("job/" + 10 * i, "done"));
    var keyspace = "--keyspace=" + name;

    assertThat(server.run(file, keyspace, "import", "-", "--if-absent", "--dry-run").succeeded())
        .hasLineCount(900);
    assertThat(server.run(file, keyspace, "import", "-", "--if-absent").succeeded())
        .isEqualTo("Rows imported: 900\nKeys created: 900, replaced: 0, skipped: 100\n");
    assertThat(kv.scanPrefix("").texts())
        .hasSize(1000)
        .allSatisfy(
            (key, value) -> assertThat(value).isEqualTo(key.endsWith("0") ? "done" : "queued"));
    assertThat(kv.scanPrefix("").stream().mapToLong(KeyValue::getModRevision).distinct().count())
        .as("the revisions of 100 puts and a few batches")
        .isLessThan(120);

    kv.delete("job/1");
    assertThat(server.run(file, keyspace, "import", "-").succeeded())
        .isEqualTo("Rows imported: 1000\nKeys created: 1, replaced: 999, skipped: 0\n");
    assertThat(kv.getText("job/10")).contains("queued");
  }

  @Test
  void a_skipped_key_leaves_no_lease_and_the_last_row_wins_among_absent_keys() {
    create("rest", 0);
    server.client("rest").kv().put("a", "new");
    var file = "key,value,ttl,lease\na,old,6000,1\nb,first,,\nb,last,,";
    server.run(file, "--keyspace=rest", "import", "-", "--if-absent", "--last-wins").succeeded();
    assertThat(server.client("rest").kv().scanPrefix("").texts())
        .isEqualTo(Map.of("a", "new", "b", "last"));
    assertThat(server.client("rest").lease().list().getLeasesList()).isEmpty();
  }

  @Test
  void a_doubt_in_the_last_row_stops_before_the_first_write() {
    var rows =
        IntStream.range(0, 500)
            .mapToObj("{\"key\":\"late/%d\",\"value\":\"x\"}\n"::formatted)
            .collect(Collectors.joining());
    for (var last :
        List.of(
            "{\"key\":\"late/x\",\"value\":\"x\",\"leased\":true}",
            "{\"key\":\"late/7\",\"value\":\"y\"}")) {
      assertThat(server.run(rows + last, "import", "-").err()).contains("line 501: ");
      assertThat(server.client("default").kv().scanPrefix("late/")).isEmpty();
    }
  }

  @Test
  void a_user_without_read_permission_can_import() {
    create("inbox", 0);
    for (var line :
        List.of(
            "user add root:root",
            "user grant-role root root",
            "user add ann:ann",
            "role add writer",
            "role grant-permission writer --prefix write in/",
            "user grant-role ann writer",
            "auth enable")) {
      server.run("", ("--keyspace=inbox " + line).split(" ", -1)).succeeded();
    }
    var file = "key,value\nin/1,a\nin/2,b";
    assertThat(server.run(file, "--keyspace=inbox", "--user=ann:ann", "import", "-").succeeded())
        .contains("Rows imported: 2", "created or replaced: 2");
    assertThat(
            server
                .run(file, "--keyspace=inbox", "--user=ann:ann", "import", "-", "--if-absent")
                .err())
        .contains("permission denied");
    assertThat(server.client("inbox", "root").kv().scanPrefix("in/"))
        .map(KeyValue::getVersion)
        .containsExactly(1L, 1L);
  }

  @Test
  void an_export_refuses_a_field_that_no_key_has() {
    server.client("default").kv().put("named/1", "{}");
    server.client("default").kv().put("named/2", "{\"name\":\"Ann\"}");
    var ran = server.run("", "export", "named/", "--fields=name,nmae");
    assertThat(ran.exit()).isNotZero();
    assertThat(ran.out()).isEmpty();
    assertThat(ran.err()).contains("the field nmae.");
    assertThat(server.run("", "export", "named/", "--fields=name").succeeded())
        .isEqualTo("key,name\nnamed/1,\nnamed/2,Ann\n");
  }

  @Test
  void fields_with_a_colon_can_be_indexed_and_grouped() throws IOException {
    server
        .client("default")
        .kv()
        .put("osm/1", "{\"name:en\":\"Cakes\",\"addr:city\":\"Rome\",\"geo:point\":[1,1]}");
    var area = "{\"type\":\"Polygon\",\"coordinates\":[[[0,0],[3,0],[0,3],[0,0]]]}";
    var file = Files.writeString(server.directory.resolve("area.json"), area);
    Function<String, Ran> index = line -> server.run("", ("index " + line).split(" ", -1));
    index
        .apply("create osm --prefix=osm/ --text=name:en --keyword=addr:city --geo=geo:point")
        .succeeded();
    assertThat(index.apply("aggregate osm --group-by=addr:city -w csv").succeeded())
        .contains("Rome,1");
    for (var query :
        List.of("cakes", "--polygon=geo:point:" + area, "--polygon=geo:point:" + file)) {
      assertThat(index.apply("search osm --keys-only " + query).succeeded()).contains("osm/1");
    }
    assertThat(index.apply("create typo --prefix=osm/ --text=about:en").err())
        .contains("english", "--text=name:en:");
  }

  @Test
  void the_time_of_a_point_may_have_an_exponent() {
    server.run("", "series", "create", "points").succeeded();
    server.run("time,v\n1.7e+09,5", "series", "import", "points", "-", "--values=v").succeeded();
    assertThat(server.run("", "series", "range", "points", "v").succeeded())
        .contains("2023-11-14T22:13:20Z 5");
  }

  @Test
  void counts_are_those_of_the_stored_keys_and_points() {
    var keys = server.run("id,n\n1,5\n2,6\n1,7", "import", "-", "twice/{id}", "--last-wins");
    assertThat(keys.succeeded())
        .isEqualTo("Rows imported: 2\nKeys created: 2, replaced: 0, skipped: 0\n");

    server.run("", "series", "create", "twice").succeeded();
    // More points than one request holds.
    var rows =
        IntStream.range(0, 30_000)
            .mapToObj(i -> (1_700_000_000 + i) + ",1\n")
            .collect(Collectors.joining());
    var file = "time,v\n" + rows + rows;
    assertThat(server.run(file, "series", "import", "twice", "-", "--values=v").err())
        .contains("line 30002: line 2 has the same series and time", "--labels", "--last-wins");
    assertThat(server.client("twice").series().list("")).isEmpty();
    var points = server.run(file, "series", "import", "twice", "-", "--values=v", "--last-wins");
    assertThat(points.succeeded()).isEqualTo("Points imported: 30000\n");
    assertThat(points.err()).contains("later ones: 30000");
  }

  private static String[] rounding(String[] command) {
    return Stream.concat(Stream.of(command), Stream.of("--round")).toArray(String[]::new);
  }

  @Test
  void no_value_of_a_point_changes_silently() {
    server.run("", "series", "create", "large").succeeded();
    String[] command = {"series", "import", "large", "-", "--values=v"};
    var file =
        "time,v\n2026-01-01,9007199254740992\n2026-01-02,9007199254740993\n2026-01-03,Infinity";
    assertThat(server.run(file, command).err())
        .contains("line 3", "--round to round 9007199254740993")
        .doesNotContain("--number");
    assertThat(server.client("large").series().list("")).isEmpty();
    assertThat(server.run(file, rounding(command)).succeeded()).contains("imported: 3");
    assertThat(
            server
                .run("time,v\n2026-01-01,1e400\n2026-01-02,1e-400\n2026-01-03,0e5", command)
                .err())
        .contains("out of the range", "rejected rows: 2");
    var unclear = server.run("time;v\n2026-01-01;1.234", command);
    assertThat(unclear.exit()).isEqualTo(3);
    assertThat(unclear.err()).contains("--decimal");
  }

  @Test
  void no_time_of_a_point_changes_silently() {
    server.run("", "series", "create", "fine").succeeded();
    String[] command = {"series", "import", "fine", "-", "--values=v"};
    for (var form :
        List.of(
            "2026-01-01T10:00:00.123%sZ",
            "01.02.2026 10:00:00.123%s", "1769860800.123%s", "1769860800123.%s")) {
      for (var file : List.of("time,v\n%s,1", "{\"time\":\"%s\",\"v\":1}")) {
        var fine = file.formatted(form.formatted("000001"));
        assertThat(server.run(fine, command).err()).as(form).contains("--round to truncate");
        assertThat(server.run(fine, rounding(command)).succeeded()).contains("imported: 1");
        server.run(file.formatted(form.formatted("000000")), command).succeeded();
      }
    }
    assertThat(server.run("{\"time\":1769860800.123000001,\"v\":1}", command).err())
        .contains("--round to truncate");
    assertThat(
            server.run("", "series", "append", "fine", "v", "1", "--time=@1769860800.1234").err())
        .contains("is truncated");
  }
}
