package io.concordkv.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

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
            "{\"id\":1}\n\n{\"id\":\n{}\n{\"id\":1}\n{\"id\":2,\"a\":\""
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
            "line 5: line 1 has the same key",
            "line 6: etcdserver: request is too large",
            "rejected rows: 4");
    assertThat(server.client("default").kv().scanPrefix("row/"))
        .map(pair -> pair.getKey().toStringUtf8())
        .containsExactly("row/{1}", "row/{3.0}");
  }

  @Test
  void export_and_import_warn_of_leased_keys() {
    var lease = server.run("", "lease", "grant", "600").succeeded().split(" ", -1)[1];
    server.run("", "put", "lock/a", "x", "--lease=" + lease).succeeded();
    var exported = server.run("", "export", "lock/");
    assertThat(exported.err()).contains("keys with a lease: 1, such as lock/a");
    assertThat(server.run(exported.succeeded(), "import", "-").err())
        .contains("lock/a had a lease");
    assertThat(server.run("", "export", "lock/").err()).doesNotContain("lease");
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
    assertThat(keys.succeeded()).isEqualTo("Rows imported: 2\n");

    server.run("", "series", "create", "twice").succeeded();
    // More points than one request holds.
    var rows =
        IntStream.range(0, 30_000)
            .mapToObj(i -> (1_700_000_000 + i) + ",1\n")
            .collect(Collectors.joining());
    var points =
        server.run("time,v\n" + rows + rows, "series", "import", "twice", "-", "--values=v");
    assertThat(points.succeeded()).isEqualTo("Points imported: 30000\n");
    assertThat(points.err()).contains("30000 further points were replaced");
  }

  @Test
  void no_value_of_a_point_changes_silently() {
    server.run("", "series", "create", "large").succeeded();
    String[] command = {"series", "import", "large", "-", "--values=v"};
    var ran =
        server.run(
            "time,v\n2026-01-01,9007199254740993\n2026-01-02,9007199254740992\n2026-01-03,Infinity",
            command);
    assertThat(ran.succeeded()).contains("imported: 3");
    assertThat(ran.err())
        .contains("rounded values: 1, such as 9007199254740993")
        .doesNotContain("--number");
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
        var cut = server.run(file.formatted(form.formatted("000001")), command);
        assertThat(cut.succeeded()).contains("imported: 1");
        assertThat(cut.err()).as(form).contains("truncated times: 1, such as");
        assertThat(server.run(file.formatted(form.formatted("000000")), command).err())
            .doesNotContain("truncated");
      }
    }
    assertThat(server.run("{\"time\":1769860800.123000001,\"v\":1}", command).err())
        .contains("truncated times: 1");
    assertThat(
            server.run("", "series", "append", "fine", "v", "1", "--time=@1769860800.1234").err())
        .contains("truncated times: 1");
  }
}
