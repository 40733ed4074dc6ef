package io.concordkv.cli.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.cipher.EncryptionKey;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.index.FieldConditions;
import io.concordkv.client.index.IndexAggregation;
import io.concordkv.client.index.IndexFields;
import io.concordkv.client.index.IndexSearch;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.proto.v1.IndexDeclaration;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class IndexSafetyIT {
  @TempDir Path directory;

  @Test
  void no_answer_depends_on_keys_that_the_user_may_not_read() throws Exception {
    try (var server = new IndexedServer(directory)) {
      server
          .client()
          .keyspaces()
          .createSharded(
              "parts", KeyspaceSettings.getDefaultInstance(), 2, Partitioning.getDefaultInstance());
      Stream.of(
              "user add root:secret",
              "user grant-role root root",
              "user add reader:secret",
              "role add some",
              "user grant-role reader some",
              "auth enable")
          .forEach(line -> server.concord(line).succeeded());
      for (var name : List.of("default", "parts")) {
        var asRoot = "--user=root:secret --keyspace=" + name + " role ";
        Stream.of("read doc/a --prefix", "read doc/c", "write doc/ --prefix")
            .forEach(
                grant -> server.concord(asRoot + "grant-permission some " + grant).succeeded());
        var root = server.client(options -> options.withKeyspace(name).withUser("root", "secret"));
        var reader =
            server.client(options -> options.withKeyspace(name).withUser("reader", "secret"));
        root.index("docs").create("doc/", IndexFields.text("$"), IndexFields.keyword("$"));
        root.index("hidden").create("doc/b", IndexFields.text("$"));
        root.kv().put("doc/a1", "merger plan");
        root.kv().put("doc/c", "plan for lunch");
        var docs = reader.index("docs");
        var search = IndexSearch.text("merger | plan~1 | lun*").withCount();
        Supplier<List<Object>> answers =
            () ->
                List.of(
                    docs.search(search),
                    docs.aggregate(IndexAggregation.ofAll().groupBy("$")),
                    docs.describe());
        var before = answers.get();

        Stream.of("doc/", "doc/b", "doc/c1", "doc/d")
            .forEach(key -> root.kv().put(key, "merger merger plant"));

        assertThat(answers.get()).isEqualTo(before);
        assertThat(docs.search(search).getCount()).isEqualTo(2);
        assertThat(root.index("docs").search(search).getCount()).isEqualTo(6);
        assertThat(reader.indexes()).map(IndexDeclaration::getName).containsExactly("docs");
        assertThatThrownBy(() -> reader.index("hidden").search(search))
            .hasMessageContaining(
                "lacks read permission for any key of this index in keyspace " + name);
        assertThatThrownBy(docs::drop).hasMessageContaining("permission denied");
        assertThat(server.concord("index search docs --keyspace=" + name).err())
            .contains("user name is empty");
        server.concord(asRoot + "revoke-permission some doc/c").succeeded();
        assertThat(docs.search(search).getCount()).isOne();
        hidesKeysFromEachOption(root, reader);
      }
    }
  }

  /// Adds keys to an index that the reader may only write, and that match each query best.
  private static void hidesKeysFromEachOption(ConcordClient root, ConcordClient reader) {
    root.index("rich")
        .create(
            "doc/",
            IndexFields.text("t"),
            IndexFields.keyword("k"),
            IndexFields.number("n"),
            IndexFields.geo("at"));
    BiConsumer<String, Integer> put =
        (key, n) ->
            root.kv()
                .put(
                    key,
                    "{\"t\":\"plan\",\"k\":\"k%d\",\"n\":%1$d,\"at\":{\"lat\":%1$d,\"lon\":0}}"
                        .formatted(n));
    IntStream.of(5, 6, 7).forEach(n -> put.accept("doc/a" + n, n));
    // The earlier values are not JSON. Only a readable one may fail the reader's sum.
    var sum = IndexAggregation.ofAll().sum("n");
    assertThatThrownBy(() -> reader.index("rich").aggregate(sum))
        .hasMessageContaining("could not be indexed");
    root.kv().delete("doc/a1");
    assertThat(reader.index("rich").aggregate(sum))
        .isEqualTo(reader.index("rich").aggregate(sum.skipInvalid()));
    assertThatThrownBy(() -> root.index("rich").aggregate(sum))
        .hasMessageContaining("could not be indexed");
    var before = answersToEachOption(reader);
    var all = answersToEachOption(root);
    Map.of("doc/0", 0, "doc/b0", 0, "doc/c0", 6, "doc/z", 9).forEach(put);
    assertThat(answersToEachOption(root)).isNotEqualTo(all);
    assertThat(answersToEachOption(reader)).isEqualTo(before);
  }

  private static List<Object> answersToEachOption(ConcordClient client) {
    var index = client.index("rich");
    var answers = new ArrayList<Object>();
    for (var matches :
        List.of(
            IndexSearch.all(),
            IndexSearch.text("plan"),
            IndexSearch.all().where(FieldConditions.atLeast("n", 0)))) {
      for (var query :
          List.of(
              matches, matches.prefix("doc/"), matches.prefix("doc/b"), matches.serializable())) {
        answers.add(
            index.aggregate(
                IndexAggregation.of(query)
                    .count()
                    .sum("n")
                    .min("n")
                    .percentile("n", 50)
                    .skipInvalid()));
        answers.add(index.aggregate(IndexAggregation.of(query).groupBy("k").top(1).skipInvalid()));
        for (var order :
            List.of(
                query.highlight(),
                query.orderByDescending("n").withFields(),
                query.nearest("at", 0, 0).keysOnly())) {
          var first = index.search(order.limit(1).withCount());
          answers.add(first);
          answers.add(index.search(order.after(first)));
        }
      }
    }
    return answers;
  }

  @Test
  void encrypted_files_hide_words_and_survive_old_copies_and_damage() throws Exception {
    Encryption.use(
        directory,
        EncryptionKeys.parse(EncryptionKey.of("first", new byte[32]).line(), "the test"));
    try (var server = new IndexedServer(directory)) {
      server
          .client()
          .kv()
          .txn(new KvBatch().put("a", "zeppelin").put("b", "zeppelin").put("c", "zeppelin"));
      server.client().index("all").create("", IndexFields.text("$"));
      server.close();
      var saved = new HashMap<Path, byte[]>();
      for (var file : IndexedServer.indexFiles(directory)) {
        saved.put(file, Files.readAllBytes(file));
      }
      assertThat(saved.values())
          .isNotEmpty()
          .noneMatch(bytes ->
              new String(bytes, StandardCharsets.ISO_8859_1).matches("(?s).*(zeppelin|Lucene).*"));

      server.restart();
      server.client().kv().txn(new KvBatch().delete("a").put("b", "balloon").put("d", "zeppelin"));
      assertThat(zeppelins(server)).containsExactly("c", "d");
      server.close();
      for (var file : IndexedServer.indexFiles(directory)) {
        Files.delete(file);
      }
      for (var file : saved.entrySet()) {
        Files.write(file.getKey(), file.getValue());
      }
      server.restart("--force-new-cluster");
      assertThat(zeppelins(server)).containsExactly("c", "d");

      IndexedServer.damage(directory);
      assertThat(zeppelins(server)).containsExactly("c", "d");

      server.client().index("all").drop();
      Eventually.holds(
          "the files are deleted",
          IndexedServer.PATIENCE,
          () -> IndexedServer.indexFiles(directory).isEmpty());
    }
  }

  private static List<String> zeppelins(IndexedServer server) {
    var keys = new ArrayList<String>();
    Eventually.holds(
        "the index answers",
        IndexedServer.PATIENCE,
        () -> {
          var search = server.concord("index search all zeppelin --all --keys-only");
          search.out().lines().forEach(keys::add);
          return search.exit() == 0;
        });
    return keys;
  }

  @Test
  void a_snapshot_in_the_format_of_etcd_names_the_indexes_that_it_lacks() throws Exception {
    try (var server = new IndexedServer(directory.resolve("data"))) {
      server.concord("keyspace create other").succeeded();
      for (var name : List.of("default", "other")) {
        var file = directory.resolve(name + ".db");
        server
            .concord(
                "--keyspace=%s index create of-%s --prefix=a --keyword=kind".formatted(name, name))
            .succeeded();
        var warning = "declarations: index of-" + name + ".";
        assertThat(server.concord("--keyspace=" + name + " snapshot save " + file).err())
            .contains(warning);
      }
    }
  }
}
