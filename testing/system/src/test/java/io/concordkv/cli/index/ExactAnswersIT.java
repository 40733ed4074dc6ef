package io.concordkv.cli.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.ConcordClient;
import io.concordkv.client.index.FieldConditions;
import io.concordkv.client.index.IndexAggregation;
import io.concordkv.client.index.IndexSearch;
import io.concordkv.proto.v1.HitPosition;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.proto.v1.SearchResponse;
import io.concordkv.proto.v1.WordCounts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Marked words, pages, numbers, times and shapes, over three shards.
final class ExactAnswersIT {
  private static IndexedServer server;
  private static ConcordClient client;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    server = new IndexedServer(directory);
    server
        .client()
        .keyspaces()
        .createSharded(
            "parts", KeyspaceSettings.getDefaultInstance(), 3, Partitioning.getDefaultInstance());
    client = server.client(options -> options.withKeyspace("parts"));
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  /// Stores the values as `NAME/0`, `NAME/1`, and returns the warnings. An apostrophe stands for a
  /// quote.
  private static String create(String name, String fields, String... values) {
    for (int i = 0; i < values.length; i++) {
      client.kv().put(name + "/" + i, values[i].replace('\'', '"'));
    }
    var ran =
        server.concord("--keyspace=parts index create %s --prefix=%<s/ %s".formatted(name, fields));
    ran.succeeded();
    return ran.err();
  }

  private static String run(String line) {
    return server.concord("--keyspace=parts index " + line).succeeded().strip().replace('\n', ' ');
  }

  private static String found(String query) {
    return run("search " + query + " --all --keys-only").replaceAll("\\w+/", "");
  }

  /// `WordSearchTest` in the module `index` has the cases of all scripts.
  @Test
  void the_command_marks_the_matching_words() {
    create(
        "w",
        "--text=a:chinese --text=b",
        "{'a':'上海是中国最大的城市'}",
        "{'b':'CO₂ m² 5㎏ ㍿ Acme™ 1½ ①Tea H2O'}");
    assertThat(run("search w 中国 --highlight")).contains("上海是[中国]最大");
    assertThat(run("search w co2|会社|tea --highlight"))
        .contains("[CO₂] m² 5㎏ [㍿] Acme™ 1½ ①[Tea] H2O");
  }

  @Test
  void an_aggregation_fails_for_the_invalid_values_that_it_might_cover() {
    create(
        "bad",
        "--number=n --keyword=k",
        "{'n':10,'k':'a'}",
        "{'n':'20','k':'b'}",
        "{'n':30,'k':'a'}");
    for (var use :
        List.of("--sum=n", "--group-by=n", "--where=n>15", "--missing=n", "--where=k=b --avg=n")) {
      assertThat(server.concord("--keyspace=parts index aggregate bad " + use).err())
          .as(use)
          .contains("\"n\" has values that could not be indexed", "--skip-invalid");
    }
    for (var open : List.of("k^=", "n>=")) {
      assertThat(server.concord("--keyspace=parts index search bad --where=" + open).err())
          .contains("with a value");
    }
    assertThat(run("aggregate bad --count --sum=n --skip-invalid -w csv")).endsWith(" 3,40");
    assertThat(run("aggregate bad --where=k=a --sum=n -w csv")).endsWith(" 40");
    assertThat(run("aggregate bad --group-by=k -w csv")).endsWith(" a,2 b,1");
    assertThat(run("aggregate bad --invalid --missing=n -w csv")).endsWith(" 1");
  }

  @Test
  void a_key_that_changes_its_group_counts_once_in_the_passes_of_an_aggregation() {
    var values = new String[110];
    Arrays.setAll(
        values,
        i ->
            IntStream.range(i * 1000, (i + 1) * 1000)
                .mapToObj("'g%d'"::formatted)
                .collect(Collectors.joining(",", "{'k':[", "]}")));
    create("many", "--keyword=k --number=n", values);
    IntConsumer move = group -> client.kv().put("many/moves", "{\"k\":\"m" + group + "\",\"n\":7}");
    move.accept(0);
    var queries =
        CompletableFuture.runAsync(() -> {
          for (int i = 0; i < 3; i++) {
            var top =
                client
                    .index("many")
                    .aggregate(IndexAggregation.ofAll().groupBy("k").max("n").top(2));
            assertThat(top.getGroups()).isEqualTo(110_001);
            assertThat(top.getRowsList())
                .map(row -> row.getValues(0))
                .containsExactly(7.0, Double.NaN);
          }
        });
    for (int group = 1; !queries.isDone(); group++) {
      move.accept(group);
    }
    queries.join();
  }

  private static List<String> keys(SearchResponse page) {
    return page.getHitsList().stream().map(hit -> hit.getKv().getKey().toStringUtf8()).toList();
  }

  @Test
  void pages_by_score_have_each_unchanged_hit_once() throws IOException {
    create(
        "p",
        "--text=$:portuguese",
        IntStream.range(0, 30)
            .mapToObj(i -> "red shoe informacao 上海" + " x".repeat(i % 4))
            .toArray(String[]::new));
    var index = client.index("p");
    int writes = 0;
    for (var text : List.of("\"shoe informação\"", "shoe", "sho* (rad~1 | hat) 上海 -none")) {
      var search = IndexSearch.text(text).limit(7);
      var page = index.search(search);
      var seen = new ArrayList<>(keys(page));
      while (!page.getNext().isEmpty()) {
        client.kv().put("p/new" + writes, writes % 2 == 0 ? "blue hat informações" : "shoe 海");
        writes++;
        page = index.search(search.after(page));
        seen.addAll(keys(page));
        assertThat(seen).doesNotHaveDuplicates();
      }
      assertThat(seen).filteredOn(key -> !key.contains("new")).hasSize(30);
    }
    var shoes = IndexSearch.text("shoe");
    var cursor = HitPosition.parseFrom(index.search(shoes).getNext()).toBuilder();
    for (var counts : List.of(List.of(1L), List.of(-1L, 5L, Long.MAX_VALUE))) {
      cursor.setValues(2, WordCounts.newBuilder().addAllCounts(counts).build().toByteString());
      var forged = SearchResponse.newBuilder().setNext(cursor.build().toByteString()).build();
      assertThatThrownBy(() -> index.search(shoes.after(forged)))
          .hasMessageContaining("same order and text");
    }
  }

  @Test
  void integers_of_64_bits_and_decimal_sums_are_exact() {
    create(
        "n",
        "--number=id,price",
        "{'id':232787661235170485,'price':0.1}",
        "{'id':232787661235170484,'price':0.2}",
        "{'id':7}",
        "{'id':[-9223372036854775807,-9223372036854775807]}",
        "{'id':18446744073709551615}");
    assertThat(run("search n --where=id=232787661235170484,7 -w csv"))
        .endsWith("price n/1,232787661235170484,0.2 n/2,7,");
    assertThat(found("n --where=id>232787661235170484")).isEqualTo("0 4");
    assertThat(found("n --where=id<232787661235170485")).isEqualTo("1 2 3");
    assertThat(found("n --order=id --limit=1")).isEqualTo("3 2 1 0 4");
    assertThat(run("aggregate n --group-by=id -w csv"))
        .contains("-9223372036854775807,1 7,1 232787661235170484,1 232787661235170485,1");
    assertThat(run("aggregate n --sum=price,id --min=id --max=id -w csv"))
        .endsWith(" 0.3,465575322470340977,-9223372036854775807,18446744073709551615");
  }

  @Test
  void one_zone_applies_to_conditions_values_orders_and_groups() {
    create(
        "t",
        "--time=t",
        "{'t':'2026-02-28T19:00:00Z'}",
        "{'t':'2026-03-31T19:00:00Z'}",
        "{'t':'2026-03-01'}",
        "{'t':1772359200}",
        "{'t':'20260301'}",
        "{'t':202603011000}",
        "{'t':1772359200000}",
        "{'t':[50000000000,63072000000,-31536000000]}",
        "{'t':86400000}");
    var march = "t --where=t>=2026-03-01 --where=t<2026-04-01 --time-zone=";
    assertThat(run("aggregate " + march + "Asia/Shanghai --group-by=t:month --skip-invalid -w csv"))
        .isEqualTo("t,count 2026-03-01T00:00:00+08:00,3");
    assertThat(
            run("aggregate " + march + "America/New_York --group-by=t:month --skip-invalid -w csv"))
        .isEqualTo("t,count 2026-03-01T00:00:00-05:00,3");
    assertThat(found(march + "Asia/Shanghai --order=t --limit=1")).isEqualTo("2 0 6");
    assertThat(found("t --invalid")).isEqualTo("3 4 5 8");
    assertThat(found("t --where=t<1969-01-02")).isEqualTo("7");
    assertThat(run("aggregate " + march + "asia/shanghai --min=t --max=t --skip-invalid -w csv"))
        .endsWith(" 2026-03-01T00:00:00+08:00,2026-03-01T18:00:00+08:00");
  }

  @Test
  void fields_of_an_array_of_objects_are_not_combined() {
    create(
        "o",
        "--keyword=items.sku,shop --number=items.price",
        "{'shop':'a','items':[{'sku':'pen','price':2},{'sku':'laptop','price':1000}]}",
        "{'shop':'a','items':[{'sku':'pen','price':2}]}");
    assertThat(
            server
                .concord(
                    "--keyspace=parts index aggregate o --group-by=items.sku --sum=items.price")
                .err())
        .contains("cannot pair");
    assertThat(run("aggregate o --group-by=shop --sum=items.price -w csv")).endsWith("a,1004");
    assertThat(run("aggregate o --group-by=items.sku -w csv")).endsWith("laptop,1 pen,2");
  }

  @Test
  void the_top_of_more_groups_than_the_limit_is_found() {
    create(
        "m",
        "--keyword=a --number=b",
        "{'a':%s,'b':%<s}".formatted(IntStream.range(0, 320).boxed().toList()),
        "{'a':77,'b':5}");
    var top =
        client
            .index("m")
            .aggregate(
                new IndexAggregation(
                    IndexAggregation.ofAll().groupBy("a").groupBy("b").request().toBuilder()
                        .setOrderBy(-1)
                        .setLimit(2)
                        .build()));
    assertThat(top.getGroups()).isEqualTo(320 * 320);
    assertThat(top.getRowsList())
        .map(row -> row.getGroup(0).getText() + " " + row.getValues(0))
        .containsExactly("77 2.0", "0 1.0");
  }

  @Test
  void places_and_areas_are_read_in_their_usual_forms() {
    var warnings =
        create(
            "g",
            "--geo=at,place",
            "{'at':[2,48]}",
            "{'at':{'Latitude':48,'LONGITUDE':2}}",
            "{'at':{'type':'Point','coordinates':[2,48,9]}}",
            "{'at':[[9,9],[2,48,30]]}",
            "{'at':[48,2]}",
            "{'at':[2]}",
            "{'at':[2,48,2,48]}");
    assertThat(warnings).contains("the field place.").doesNotContain("the field at.");
    var feature =
        """
        {"properties":{"type":"city","a":"\\"\\n\\/","b":[true],"c":1e+22},"type":"Feature",
        "geometry":{"coordinates":[[[1,47,5],[3,47,5],[3,49,5],[1,49,5],[1,47,5]]],"type":"Polygon"}}\
        """;
    for (var area :
        List.of(
            feature, "{\"type\":\"FeatureCollection\",\"features\":[%s,%<s]}".formatted(feature))) {
      assertThat(
              keys(
                  client
                      .index("g")
                      .search(IndexSearch.all().where(FieldConditions.inPolygon("at", area)))))
          .containsExactly("g/0", "g/1", "g/2", "g/3");
    }
    assertThat(found("g --invalid")).isEqualTo("5 6");
  }

  @Test
  void large_values_inside_a_larger_buffer_are_indexed() {
    var values =
        IntStream.range(0, 60)
            .mapToObj(i -> "{'t':'" + "word ".repeat(1800) + "','n':" + i + "}")
            .toArray(String[]::new);
    create("big", "--number=n", values);
    for (int i = 0; i < values.length; i++) {
      client.kv().put("big/" + (60 + i), values[i].replace('\'', '"'));
    }
    assertThat(found("big --where=n>=0").split(" ", -1)).hasSize(120);
  }
}
