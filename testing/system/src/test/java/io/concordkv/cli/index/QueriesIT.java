package io.concordkv.cli.index;

import static io.concordkv.client.index.FieldConditions.atLeast;
import static io.concordkv.client.index.IndexFields.geo;
import static io.concordkv.client.index.IndexFields.keyword;
import static io.concordkv.client.index.IndexFields.number;
import static io.concordkv.client.index.IndexFields.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.cli.text.WordSplitter;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.index.IndexAggregation;
import io.concordkv.client.index.IndexSearch;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.v1.IndexField;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.proto.v1.SearchResponse;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class QueriesIT {
  private static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));

  private static IndexedServer server;
  private static ConcordClient client;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    server = new IndexedServer(directory);
    client = server.client();
    client.kv().put("first", "");
    assertThat(directory.resolve("indexes")).doesNotExist();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void the_examples_of_the_manual_work() throws Exception {
    var manual = Files.readString(ROOT.resolve("docs/develop/queries.md"));
    var examples =
        Pattern.compile("(?m)^\\$ (concord|curl) (.*)\n((?:[^$`].*\n)*)")
            .matcher(manual)
            .results()
            .toList();
    assertThat(examples).hasSizeGreaterThan(10);
    for (var each : examples) {
      var output =
          each.group(1).equals("curl")
              ? post(WordSplitter.of(each.group(2)))
              : server.concord(each.group(2)).succeeded();
      assertThat(output.strip()).as(each.group(2)).isEqualTo(each.group(3).strip());
    }

    var shops = client.index("rated");
    shops.create(
        "shop/", text("about", "english"), keyword("kind"), number("rating"), geo("place"));
    var cakes = IndexSearch.text("cake").where(atLeast("rating", 4));
    var page = shops.search(cakes.nearest("place", 48.86, 2.34));
    var kinds = shops.aggregate(IndexAggregation.of(cakes).groupBy("kind").count().avg("rating"));

    assertThat(page.getHits(0).getKv().getKey().toStringUtf8()).isEqualTo("shop/2");
    assertThat(kinds.getRows(0).getValuesList()).containsExactly(1.0, 4.5);
    assertThat(
            Files.readString(
                ROOT.resolve("testing/system/src/test/java/io/concordkv/cli/index/QueriesIT.java")))
        .containsIgnoringWhitespaces(manual.replaceAll("(?s).*```java(.*?)```.*", "$1"));
  }

  private static String post(List<String> words) throws Exception {
    var uri = URI.create("http://" + words.getFirst().replace("localhost:2379", server.address()));
    try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(
              HttpRequest.newBuilder(uri)
                  .POST(HttpRequest.BodyPublishers.ofString(words.getLast()))
                  .build(),
              HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  @Test
  void each_query_equals_a_scan_after_the_last_write() {
    var settings = KeyspaceSettings.newBuilder().setTransactions(true).build();
    client.keyspaces().create("whole", settings);
    client.keyspaces().createSharded("parts", settings, 5, Partitioning.getDefaultInstance());
    for (var name : List.of("whole", "parts")) {
      var own = server.client(options -> options.withKeyspace(name));
      var items = new ModelledItems(name.hashCode());
      items.write(own, name, 120);
      ModelledItems.declare(own);
      for (int round = 0; round < (name.equals("whole") ? 4 : 11); round++) {
        items.write(own, name, 8);
        if (round == 3 && name.equals("whole")) {
          own.kv()
              .compact(
                  CompactionRequest.newBuilder()
                      .setRevision(own.kv().put("other", "").getHeader().getRevision())
                      .build());
        } else if (round == 3) {
          client.keyspaces().compact(name);
        } else if (round == 5 && name.equals("parts")) {
          long shard = client.keyspaces().describe(name).getShards(0).getId();
          client.placement().split(shard);
          assertThat(client.placement().awaitSplit(shard)).isTrue();
          own.index("items").awaitReady(_ -> {});
        }
        items.check(own, round);
      }
    }
  }

  @Test
  void better_matches_come_first_and_pages_by_score_miss_nothing() {
    client
        .kv()
        .txn(
            new KvBatch()
                .put("note/1", "a Café in a long row of houses")
                .put("note/2", "😀 <b>cafe</b> cafe")
                .put("note/3", ""));
    var notes = client.index("notes");
    notes.create("note/", text("$"));

    var hits =
        notes.searchAll(IndexSearch.text("CAFE").orderBy("$score").limit(1).highlight()).toList();

    assertThat(hits)
        .map(hit -> hit.getKv().getKey().toStringUtf8())
        .containsExactly("note/2", "note/1");
    assertThat(server.concord("index search notes 'caf*' --highlight").succeeded())
        .contains("😀 <b>[cafe]</b> [cafe]");
    assertThat(server.concord("index search notes '“long row” hauses~1' --highlight").succeeded())
        .contains("[long] [row] of [houses]");
    assertThat(notes.search(IndexSearch.text("-cafe").highlight()).getHitsCount()).isOne();
    var random = new Random(1);
    for (int i = 0; i < 30; i++) {
      var text =
          random
              .ints(10, 0, 14)
              .mapToObj(at -> "ac \"()|+-*~1\\.".substring(at, at + 1))
              .collect(Collectors.joining());
      assertThat(notes.search(IndexSearch.text(text).highlight()).getHitsCount())
          .as(text)
          .isLessThan(4);
    }
  }

  @Test
  void percentiles_of_many_values_merge_over_shards() {
    client
        .keyspaces()
        .createSharded(
            "numbers", KeyspaceSettings.getDefaultInstance(), 3, Partitioning.getDefaultInstance());
    var own = server.client(options -> options.withKeyspace("numbers"));
    var bounds = List.of(-500, -495, -490, 480, 490, 500);
    for (int i = 1; i < bounds.size(); i++) {
      own.kv()
          .put(
              "k" + i,
              "{\"n\":" + IntStream.range(bounds.get(i - 1), bounds.get(i)).boxed().toList() + "}");
    }
    own.index("n").create("", number("n"));

    var row =
        own.index("n")
            .aggregate(IndexAggregation.ofAll().sum("n").percentile("n", 49).percentile("n", 95))
            .getRows(0);

    assertThat(row.getValues(0)).isEqualTo(-500);
    assertThat(row.getValues(1)).isBetween(-11 * 1.01, -11 * 0.99);
    assertThat(row.getValues(2)).isBetween(449 * 0.99, 449 * 1.01);
  }

  @Test
  void each_language_has_a_stemmer() throws IOException {
    var manual = Files.readString(ROOT.resolve("docs/develop/queries.md"));
    var languages =
        List.of(manual.replaceAll("(?s).*The languages are (.*?)\\..*", "$1").split(",\\s| and "));
    client
        .kv()
        .put(
            "word",
            languages.stream()
                .map("\"%s\":\"x\""::formatted)
                .collect(Collectors.joining(",", "{", "}")));
    var status =
        client
            .index("words")
            .create(
                "word",
                languages.stream().map(each -> text(each, each)).toArray(IndexField[]::new));
    assertThat(status.getIndexedKeys()).isOne();
  }

  @Test
  void odd_values_are_left_out_and_text_stays_text_in_csv() {
    client
        .kv()
        .txn(
            new KvBatch()
                .put(
                    "odd/1",
                    "\uFEFF{\"k\":\"=1+1, \\\"x\\\"\",\"n\":-0.3,\"t\":\"2024-03-01 12:00+01:00\",\"g\":{\"coordinates\":[2,-1,9],\"type\":\"Point\"}}\r\n")
                .put(
                    "odd/2",
                    "{\"k\":[true,7],\"n\":[0.3,1e999],\"t\":\"2024-02-30\",\"g\":{\"lat\":91,\"lon\":0}}")
                .put("odd/3", "{\"k\":\"cut\"")
                .put("odd/4", "[".repeat(100_000))
                .put("odd/5", "{\"k\":\"" + "x".repeat(40_000) + "\"}")
                .put("odd/" + "6".repeat(5000), "{}"));

    assertThat(
            server
                .concord(
                    "index create odd --prefix=odd/ --keyword=k --text=k --number=n --time=t --geo=g")
                .err())
        .contains("cannot be indexed: 5");

    assertThat(server.concord("index search odd --all --limit=2 -w CSV").succeeded().lines())
        .containsExactly(
            "key,k,n,t,g.lat,g.lon",
            "odd/1,\"'=1+1, \"\"x\"\"\",-0.3,2024-03-01T11:00:00Z,-1,2",
            "odd/2,true | 7,0.3,,,",
            "odd/3,,,,,",
            "odd/4,,,,,",
            "odd/5,,,,,");
    assertThat(
            server
                .concord(
                    "index aggregate odd --group-by=n:0.1 --max=t --count --skip-invalid -w csv")
                .succeeded()
                .lines())
        .containsExactly("n,max(t),count", "-0.3,2024-03-01T11:00:00Z,1", "0.3,,1", ",,3");
    assertThat(
            server
                .concord("index search odd --count '--where= k == 7 , \"=1+1, \"\"x\"\"\"'")
                .succeeded())
        .isEqualTo("2\n");
    assertThat(server.concord("index search odd --count --box=g:-1,2,-1,2").succeeded())
        .isEqualTo("1\n");
    assertThat(
            server
                .concord("index search odd --nearest=g:-1,2 --all --limit=1 --keys-only")
                .succeeded()
                .lines())
        .startsWith("odd/1 (0 m)", "odd/2")
        .hasSize(5);
  }

  @Test
  void a_mistake_is_refused_with_its_cause() {
    var create = "index create few --prefix=few/ --text=t --number=n,m --geo=g";
    server.concord(create).succeeded();
    server.concord(create).succeeded();
    client
        .kv()
        .put("few/1", "{\"n\":%s,\"m\":%<s}".formatted(IntStream.range(0, 400).boxed().toList()));
    var causes =
        """
        create few --text=other => another index has this name
        create a/b --text=t => a name has
        create new --text=t:klingon => english
        create new --number=n --time=n => declared twice
        search none => does not exist
        search few --where=x=1 => Its fields are: t, n, m, g
        search few --where=n=four => a number such as
        search few --where=t=word => is TEXT
        search few --where=n => quotes around
        search few --within=g:95,0,1km => latitude
        search few --within=g:5,0,1 => unit
        search few --nearest=g:0,200 => longitude
        search few --limit=1001 => 1,000 hits
        search few '--polygon=g:{"coordinates":%s' => GeoJSON
        search few %s => 1,000 characters
        search few %s => nested too deeply
        aggregate few --group-by=n:month => TIME
        aggregate few --percentile=n:101 => 0 to 100
        aggregate few --group-by=n,m => 100,000 groups
        """
            .formatted("[".repeat(50_000), "x".repeat(1001), "a|b+".repeat(200));
    causes
        .lines()
        .map(line -> line.split(" => ", 2))
        .forEach(each -> assertThat(server.concord("index " + each[0]).err()).contains(each[1]));
    var cursor = SearchResponse.newBuilder().setNext(ByteString.copyFromUtf8("none")).build();
    assertThatThrownBy(() -> client.index("few").search(IndexSearch.all().after(cursor)))
        .hasMessageContaining("same order");
    assertThat(server.concord("index rebuild few").succeeded()).contains("ready with 1 keys");
    assertThat(server.concord("index describe few").succeeded()).contains("state: ready");
    server.concord("index drop few").succeeded();
    assertThat(server.concord("index list").succeeded()).doesNotContain("few");
  }
}
