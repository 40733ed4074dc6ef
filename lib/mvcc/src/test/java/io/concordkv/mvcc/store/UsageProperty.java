package io.concordkv.mvcc.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RandomMutations;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.browse.BrowsePage;
import io.concordkv.mvcc.browse.UsageQuery;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Compares the sums of small pages, with writes between them, to a full scan and to the quota.
final class UsageProperty {
  private static final long PLENTY = 1 << 20;

  private final MapEngine engine = new MapEngine();
  private final MvccStore store =
      MvccStore.open(engine, MvccOptions.DEFAULT.withPurgeBatch(5).withRecentPairs(4));

  private record Size(long count, long bytes) {
    Size plus(Size other) {
      return new Size(count + other.count, bytes + other.bytes);
    }
  }

  private void apply(Mutation mutation) {
    var mutations = List.of(mutation);
    var loaded =
        switch (store.prepare(mutations)) {
          case MvccStore.Prepared.Ready(var ready) -> ready;
          case MvccStore.Prepared.ToLoad(var load) -> load.get();
        };
    var batch = new WriteBatch();
    store.apply(mutations, loaded, batch);
    engine.write(batch);
  }

  private void put(String key, String value) {
    apply(new Operation.Put(Bytes.of(key), Bytes.of(value), 0, false, false, false));
  }

  private List<BrowsePage.Usage> pages(
      Bytes prefix, String separator, int depth, int limit, Runnable between) {
    var pages = new ArrayList<BrowsePage.Usage>();
    long revision = store.revision();
    for (var at = UsageQuery.Position.FIRST; at != null; at = pages.getLast().next()) {
      var query = new UsageQuery(prefix, revision, Bytes.of(separator), depth, at, limit);
      pages.add((BrowsePage.Usage) store.freeze().read(query, PLENTY));
      between.run();
    }
    return pages;
  }

  @Test
  void the_sums_are_those_of_a_full_scan_and_of_the_quota() {
    Gen.check(4, gen -> new UsageProperty().run(gen));
  }

  @Tag("long")
  @Test
  void the_sums_are_those_of_a_full_scan_and_of_the_quota_in_many_runs() {
    Gen.check(Repetitions.sample(4, 1, 40), gen -> new UsageProperty().run(gen));
  }

  private void run(Gen gen) {
    var draw = new RandomMutations(gen);
    for (int i = 0; i < 25; i++) {
      for (int changes = 0; changes < 3; changes++) {
        apply(draw.mutation(store.revision()));
      }
      var prefix = gen.flag() ? Bytes.EMPTY : draw.key().slice(0, 1);
      var separator = gen.oneOf("a", "b", "ab");
      int depth = gen.below(4);
      var live = fullScan(prefix, separator, depth);
      long history = historyOfQuota();
      var pages =
          pages(
              prefix,
              separator,
              depth,
              gen.between(1, 9),
              () -> {
                if (gen.oneIn(12)) {
                  apply(new Operation.Put(draw.key(), Bytes.of("later"), 0, false, false, false));
                }
              });
      var found = new TreeMap<String, Size>();
      long counted = 0;
      for (var page : pages) {
        add(found, page.total());
        page.folders().forEach(folder -> add(found, folder));
        counted += page.total().historyBytes();
        counted += page.total().historyVersions() * SupersededBytes.VERSION_BYTES;
      }
      assertThat(found).isEqualTo(live);
      if (prefix.isEmpty()) {
        assertThat(counted).isEqualTo(history);
      }
    }
    assertThat(engine.openViews()).isZero();
  }

  private long historyOfQuota() {
    var scan = store.count();
    for (boolean done = false; !done; ) {
      done = scan.step();
    }
    store.counted(scan);
    return store.bytes() - store.liveBytes();
  }

  private static void add(Map<String, Size> sums, BrowsePage.FolderSize folder) {
    if (folder.keys() > 0) {
      sums.merge(latin(folder.name()), new Size(folder.keys(), folder.liveBytes()), Size::plus);
    }
  }

  private Map<String, Size> fullScan(Bytes prefix, String separator, int depth) {
    var sums = new TreeMap<String, Size>();
    for (var pair : store.range(RangeQuery.of(Span.prefix(prefix))).run().pairs()) {
      for (int level = 0; level <= depth; level++) {
        var pattern = "(?s).{%d}(?>.+?%s){%d}".formatted(prefix.length(), separator, level);
        var folder = Pattern.compile(pattern).matcher(latin(pair.key()));
        if (folder.lookingAt()) {
          long bytes = (long) pair.key().length() + pair.value().length();
          sums.merge(folder.group(), new Size(1, bytes), Size::plus);
        }
      }
    }
    return sums;
  }

  private static String latin(Bytes bytes) {
    return new String(bytes.toArray(), ISO_8859_1);
  }

  @Test
  void a_page_ends_within_the_versions_of_one_key() {
    for (int i = 0; i < 25; i++) {
      put("a/b", "v");
    }
    assertThat(pages(Bytes.EMPTY, "/", 1, 10, () -> {}))
        .map(page -> page.total().keys() + " " + page.total().historyVersions())
        .containsExactly("1 9", "0 10", "0 5");
  }

  @Test
  void many_folders_end_a_page_early() {
    for (int i = 0; i < 100; i++) {
      put(i + "x".repeat(4000) + "/key", "v");
    }
    var pages = pages(Bytes.EMPTY, "/", 1, 1000, () -> {});
    assertThat(pages).allSatisfy(page -> assertThat(page.folders()).hasSizeLessThan(40));
    assertThat(pages).flatMap(BrowsePage.Usage::folders).hasSize(100);
  }
}
