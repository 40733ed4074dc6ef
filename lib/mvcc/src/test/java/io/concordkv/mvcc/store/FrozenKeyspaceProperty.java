package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.EtcdModel;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RandomMutations;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.browse.BrowsePage;
import io.concordkv.mvcc.browse.BrowseQuery;
import io.concordkv.mvcc.browse.ListingQuery;
import io.concordkv.mvcc.browse.UsageQuery;
import io.concordkv.mvcc.browse.VersionsQuery;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Compares listings and versions with those that the ranges of the model give.
final class FrozenKeyspaceProperty {
  private static final long PLENTY = 1 << 20;

  private final MapEngine engine = new MapEngine();
  private final MvccStore store =
      MvccStore.open(engine, MvccOptions.DEFAULT.withPurgeBatch(5).withRecentPairs(4));
  private final EtcdModel model = new EtcdModel();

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
    model.apply(mutation);
  }

  private void put(Bytes key, Bytes value) {
    apply(new Operation.Put(key, value, 0, false, false, false));
  }

  private void purgeOnce() {
    var step = store.purgeStep();
    var find = step == null ? null : store.purge(step);
    if (find != null) {
      var batch = new WriteBatch();
      store.purged(find.get(), batch);
      engine.write(batch);
    }
  }

  @Test
  void listings_and_versions_are_those_of_the_model() {
    Gen.check(2, gen -> new FrozenKeyspaceProperty().run(gen));
  }

  @Tag("long")
  @Test
  void listings_and_versions_are_those_of_the_model_in_many_runs() {
    Gen.check(Repetitions.sample(4, 1, 40), gen -> new FrozenKeyspaceProperty().run(gen));
  }

  private void run(Gen gen) {
    var draw = new RandomMutations(gen);
    for (int i = 0; i < 80; i++) {
      // Folders above a few keys are counted in another way.
      for (int puts = gen.oneIn(10) ? 40 : 0; puts > 0; puts--) {
        put(Bytes.of("ba").plus(draw.key()), Bytes.of("v"));
      }
      apply(draw.mutation(store.revision()));
      if (gen.oneIn(3)) {
        purgeOnce();
      }
      long revision = gen.flag() ? 0 : Math.max(0, store.revision() + 1 - gen.below(15));
      var prefix = gen.flag() ? Bytes.EMPTY : draw.key().slice(0, 1);
      check(
          new ListingQuery(
              prefix.isEmpty() && gen.flag() ? draw.span() : Span.prefix(prefix),
              revision,
              prefix.length(),
              gen.oneOf(Bytes.EMPTY, Bytes.of("a"), Bytes.of("ab"), draw.key().slice(0, 1)),
              gen.flag() ? Bytes.EMPTY : draw.key(),
              gen.oneIn(20) ? Long.MAX_VALUE : gen.below(5),
              gen.below(12),
              gen.oneIn(5)));
      var key = draw.key();
      check(
          new VersionsQuery(gen.flag() ? key.slice(0, 1) : key, revision, gen.between(1, 5), true));
    }
    assertThat(engine.openViews()).isZero();
  }

  private void check(BrowseQuery query) {
    var wrong = model.wrong(query.range());
    if (wrong != null) {
      assertThatThrownBy(() -> store.freeze().read(query, PLENTY)).hasMessage(wrong.message());
      return;
    }
    long at = query.revision() == 0 ? model.revision : query.revision();
    var expected =
        switch (query) {
          case ListingQuery listing -> listing(listing, at);
          case VersionsQuery versions -> versions(versions, at);
          case UsageQuery _ -> throw new AssertionError("UsageProperty checks it");
        };
    assertThat(store.freeze().read(query, PLENTY)).as("%s", query).isEqualTo(expected);
  }

  private BrowsePage listing(ListingQuery query, long at) {
    var pairs = model.all(query.span(), at);
    var rows = new TreeMap<Bytes, BrowsePage.Row>();
    for (var pair : pairs) {
      int found = latin(pair.key()).indexOf(latin(query.separator()), query.prefixLength());
      if (found >= 0 && !query.separator().isEmpty()) {
        var name = pair.key().slice(0, found + query.separator().length());
        long keys = pairs.stream().filter(each -> each.key().startsWith(name)).count();
        rows.put(name, new BrowsePage.Folder(name, keys));
      } else if (!query.foldersOnly()) {
        rows.put(pair.key(), new BrowsePage.Key(pair.key(), version(pair, Bytes.EMPTY)));
      }
    }
    long position =
        Math.min(rows.size(), rows.headMap(query.start()).size() + Math.min(query.offset(), 999));
    return new BrowsePage.Listing(
        model.revision,
        rows.values().stream().skip(position).limit(query.limit()).toList(),
        position,
        rows.size(),
        rows.values().stream().filter(BrowsePage.Folder.class::isInstance).count(),
        pairs.size());
  }

  private static String latin(Bytes bytes) {
    return new String(bytes.toArray(), StandardCharsets.ISO_8859_1);
  }

  private static BrowsePage.Version version(KeyValue pair, Bytes shown) {
    return new BrowsePage.Version(
        pair.modRevision(),
        pair.createRevision(),
        pair.version(),
        pair.lease(),
        pair.value().length(),
        shown);
  }

  /// Reads the key at each readable revision.
  private BrowsePage versions(VersionsQuery query, long from) {
    var all = new ArrayList<BrowsePage.Version>();
    long oldest = Math.max(1, model.compacted);
    for (long at = from; at >= oldest; at--) {
      var found = model.all(query.span(), at);
      if (!found.isEmpty() && (found.getFirst().modRevision() == at || at == oldest)) {
        all.add(version(found.getFirst(), found.getFirst().value()));
      } else if (found.isEmpty() && changed(query.key(), at)) {
        all.add(new BrowsePage.Version(at, 0, 0, 0, 0, Bytes.EMPTY));
      }
    }
    return new BrowsePage.Versions(
        model.revision,
        all.stream().limit(query.limit()).toList(),
        all.size() > query.limit(),
        model.compacted);
  }

  private boolean changed(Bytes key, long at) {
    return model.log.stream()
        .flatMap(revision -> revision.events().stream())
        .anyMatch(event -> event.pair().modRevision() == at && event.pair().key().equals(key));
  }

  @Test
  void a_page_ends_before_the_first_row_that_exceeds_its_memory() {
    for (var key : List.of("a", "b" + "x".repeat(2000), "c")) {
      put(Bytes.of(key), Bytes.of("v"));
    }
    var all = Span.prefix(Bytes.EMPTY);
    for (var separator : List.of(Bytes.EMPTY, Bytes.of("/"))) {
      var first = new ListingQuery(all, 0, 0, separator, Bytes.EMPTY, 0, 10, false);
      var second = new ListingQuery(all, 0, 0, separator, Bytes.EMPTY, 1, 10, false);

      assertThat(((BrowsePage.Listing) store.freeze().read(first, 1000)).rows())
          .extracting(BrowsePage.Row::name)
          .containsExactly(Bytes.of("a"));
      assertThatThrownBy(() -> store.freeze().read(second, 1000))
          .hasMessage(ErrorCode.ANSWER_TOO_LARGE.message());
    }
  }
}
