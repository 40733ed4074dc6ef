package io.concordkv.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.real.RealEnv;
import io.concordkv.proto.v1.FieldCondition;
import io.concordkv.proto.v1.IndexField;
import io.concordkv.proto.v1.IndexQuery;
import io.concordkv.proto.v1.SearchRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReplicaIndexTest {
  @TempDir private Path directory;

  private SearchedPairs open() throws IOException {
    return new SearchedPairs(directory, SearchedPairs.text("$", ""));
  }

  private static SearchRequest request(String text) {
    return SearchRequest.newBuilder()
        .setQuery(IndexQuery.newBuilder().setText(text))
        .setCount(true)
        .build();
  }

  private static List<String> found(SearchedPairs pairs, String text) throws IOException {
    return pairs.search(request(text), null).getHitsList().stream()
        .map(SearchedPairs::key)
        .toList();
  }

  @Test
  void changes_reach_new_views_but_no_open_one() throws IOException {
    try (var pairs = open()) {
      pairs.put("a", "red");
      pairs.put("b", "red");
      try (var before = pairs.index.view()) {
        pairs.put("a", "blue");
        pairs.index.delete(Bytes.of("b"));

        assertThat(found(pairs, "red")).isEmpty();
        assertThat(found(pairs, "blue")).containsExactly("a");
        assertThat(before.keys()).isEqualTo(2);
      }
    }
  }

  @Test
  void an_index_with_an_older_analysis_of_words_starts_empty() throws IOException {
    try (var pairs = open()) {
      pairs.put("a", "red");
      pairs.index.commit();
    }
    var files = new IndexFiles(RealEnv.filesIn(directory), 16, () -> 0);
    try (var stored = new StoredDirectory(files, "index");
        var writer = new IndexWriter(stored, new IndexWriterConfig())) {
      assertThat(writer.getDocStats().numDocs).isOne();
      writer.setLiveCommitData(Map.of("format", "2").entrySet());
    }
    try (var pairs = open()) {
      assertThat(found(pairs, "red")).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          {"p":"text"} ; 1
          {"p":{"q":5}} ; 1
          {"p":[{"q":{"n":"a"}},true]} ; 1
          "text" ; 1
          {"p":{"q":{"n":"a"}}} ; 0
          {"p":null} ; 0
          {"p":[]} ; 0
          {"p":{"other":1}} ; 0
          {"p":"text","p.q.n":"a"} ; 0
          {"own":"text"} ; 0
          """)
  void a_scalar_in_place_of_an_object_makes_the_fields_below_it_invalid(String value, int count)
      throws IOException {
    var fields = Stream.of("p.q.n", "own", "own.part").map(path -> SearchedPairs.text(path, ""));
    try (var pairs = new SearchedPairs(directory, fields.toArray(IndexField[]::new))) {
      pairs.put("a", value);
      var invalid = IndexQuery.newBuilder().addWhere(FieldCondition.newBuilder().setInvalid(true));
      assertThat(
              pairs
                  .search(SearchRequest.newBuilder().setQuery(invalid).build(), null)
                  .getHitsList())
          .hasSize(count);
    }
  }

  @ParameterizedTest
  @CsvSource({"p, 1", "p.n, 0"})
  void only_an_index_with_nested_fields_needs_their_current_rules(String path, int kept)
      throws IOException {
    try (var pairs = new SearchedPairs(directory, SearchedPairs.text(path, ""))) {
      pairs.put("a", "{}");
      pairs.index.commit();
    }
    var files = new IndexFiles(RealEnv.filesIn(directory), 16, () -> 0);
    try (var stored = new StoredDirectory(files, "index");
        var writer = new IndexWriter(stored, new IndexWriterConfig())) {
      writer.setLiveCommitData(Map.of("format", "2", "words", "2").entrySet());
    }
    try (var pairs = new SearchedPairs(directory, SearchedPairs.text(path, ""));
        var view = pairs.index.view()) {
      assertThat(view.keys()).isEqualTo(kept);
    }
  }

  @Test
  void a_comparison_makes_the_stored_index_equal_to_the_store() throws IOException {
    try (var pairs = open()) {
      for (var key : List.of("changed", "deleted", "kept")) {
        pairs.put(key, "red");
      }
      pairs.index.commit();
      pairs.put("uncommitted", "red");
    }
    var store = new TreeMap<Bytes, Bytes>();
    store.put(Bytes.of("added"), Bytes.of("red"));
    store.put(Bytes.of("changed"), Bytes.of("blue"));
    store.put(Bytes.of("kept"), Bytes.of("red"));
    try (var pairs = open()) {
      assertThat(found(pairs, "red")).containsExactly("changed", "deleted", "kept");

      var comparison = pairs.index.compare();
      comparison.add(store);
      comparison.end();

      assertThat(found(pairs, "red")).containsExactly("added", "kept");
      assertThat(found(pairs, "blue")).containsExactly("changed");
    }
  }

  @Test
  void hits_counts_and_scores_do_not_depend_on_unreadable_keys() throws IOException {
    var readable = List.of(TermRange.prefix(Bytes.of("own/")));
    try (var pairs = open()) {
      pairs.put("own/1", "red shoe");
      pairs.put("own/2", "blue hat");
      var alone = pairs.search(request("red | hat"), readable);
      for (var key : List.of("own", "own0", "other/1", "z")) {
        pairs.put(key, "red red scarf");
      }

      assertThat(alone.getCount()).isEqualTo(2);
      assertThat(pairs.search(request("red | hat"), readable)).isEqualTo(alone);
    }
  }
}
