package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.EtcdModel;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RandomMutations;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.RangeRead;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Revision;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Compares overlapping listings with [EtcdModel]. Each page has options of its own, and changes
/// come between the start of a read and its end. So the caches of one read meet all other reads.
final class PagedRangeProperty {
  /// The ways in which the store responds to a page.
  private enum Route {
    CACHED_PAIRS,
    CURRENT_INDEX,
    UNDONE_CHANGES,
    FULL_SCAN,
    COUNT_OF_THE_PAGE_BEFORE,
    COUNT_OF_AN_EARLIER_PAGE
  }

  /// Above this number of later revisions, a read without a known count scans its keys.
  private static final int MANY_CHANGES = 1400;

  @Test
  @Tag("scaled")
  void each_page_has_the_pairs_and_the_count_of_its_revision() {
    var routes = EnumSet.noneOf(Route.class);
    Gen.check(Repetitions.of(6, 60), gen -> new Run(gen, routes).run());
    assertThat(routes).containsExactly(Route.values());
  }

  private record Listing(Span rest, long revision) {}

  private record OpenRead(RangeQuery query, RangeRead read, Result.Ranged expected) {}

  private static final class Run {
    private final Gen gen;
    private final Set<Route> routes;
    private final RandomMutations draw;
    private final EtcdModel model = new EtcdModel();
    private final MapEngine engine = new MapEngine();
    private final MvccStore store;
    private final List<Listing> listings = new ArrayList<>();
    private final List<OpenRead> reads = new ArrayList<>();

    Run(Gen gen, Set<Route> routes) {
      this.gen = gen;
      this.routes = routes;
      draw = new RandomMutations(gen);
      var options =
          MvccOptions.DEFAULT
              .withPurgeBatch(3)
              .withRecentPairs(gen.oneOf(4, 256))
              .withSizes(4, gen.oneOf(2, 8), 50);
      store = MvccStore.open(engine, options.withLongDeletion(3));
      store.shareCache(new RecentPairs.Pool(gen.oneOf(500, 1 << 20)));
    }

    void run() {
      put(40);
      for (int step = 0; step < 600; step++) {
        if (step == 450 && gen.seed() % 3 == 0) {
          put(MANY_CHANGES);
        }
        switch (gen.weighted(30, 30, 5, 4, 2, 2)) {
          case 0 -> beginPage();
          case 1 -> endPage();
          case 2 -> beginListing();
          case 3 -> apply(List.of(draw.mutation(model.revision)));
          case 4 -> put(gen.oneOf(3, 60));
          default -> purge();
        }
      }
      while (!reads.isEmpty()) {
        endPage();
      }
      assertThat(engine.openViews()).isZero();
    }

    private void put(int count) {
      var puts = new ArrayList<Mutation>();
      for (int i = 0; i < count; i++) {
        var key = Bytes.of(gen.oneOf("a", "b") + gen.below(15));
        puts.add(new Operation.Put(key, Bytes.of("v" + gen.below(50)), 0, false, false, false));
      }
      apply(puts);
    }

    private void apply(List<Mutation> mutations) {
      var loaded =
          switch (store.prepare(mutations)) {
            case MvccStore.Prepared.Ready(var ready) -> ready;
            case MvccStore.Prepared.ToLoad(var load) -> load.get();
          };
      var batch = new WriteBatch();
      var applied = store.apply(mutations, loaded, batch);
      int logged = model.log.size();
      assertThat(applied.outcomes()).isEqualTo(mutations.stream().map(model::apply).toList());
      assertThat(changes(applied.revisions()))
          .isEqualTo(changes(model.log.subList(logged, model.log.size())));
      engine.write(batch);
    }

    /// The events without their previous pairs, which the store may leave out.
    private static List<List<Event>> changes(List<Revision> revisions) {
      return revisions.stream()
          .map(each ->
              each.events().stream()
                  .map(event -> new Event(event.kind(), event.pair(), null))
                  .toList())
          .toList();
    }

    private void purge() {
      var step = store.purgeStep();
      if (step != null) {
        var batch = new WriteBatch();
        store.purged(Objects.requireNonNull(store.purge(step)).get(), batch);
        engine.write(batch);
      }
    }

    private void beginListing() {
      var span = Span.prefix(Bytes.of(gen.oneOf("", "a", "b", "a1")));
      listings.add(new Listing(span, gen.flag() ? 0 : 1 + gen.below((int) model.revision)));
    }

    private void beginPage() {
      if (listings.isEmpty()) {
        beginListing();
      }
      var listing = gen.oneOf(listings);
      var query = query(listing);
      if (model.wrong(query) != null || gen.oneIn(2)) {
        listings.remove(listing);
      }
      if (model.wrong(query) == null) {
        var read = store.range(query);
        note(query, read);
        reads.add(new OpenRead(query, read, model.range(query)));
      }
    }

    /// A plain page, or one that differs from it in a single option.
    private RangeQuery query(Listing listing) {
      int option = gen.below(16);
      long bound = 1L + gen.below((int) (listing.revision > 0 ? listing.revision : model.revision));
      return new RangeQuery(
          listing.rest,
          gen.between(1, 4),
          listing.revision,
          option < 2 ? gen.oneOf(RangeQuery.SortOrder.values()) : RangeQuery.SortOrder.NONE,
          option == 1 ? gen.oneOf(RangeQuery.SortTarget.values()) : RangeQuery.SortTarget.KEY,
          option == 2,
          option == 3,
          option == 4 ? bound : 0,
          option == 5 ? bound : 0,
          option == 6 ? bound : 0,
          option == 7 ? bound : 0,
          0);
    }

    /// Notes only routes that are certain, whatever the changes since the revision were.
    private void note(RangeQuery query, RangeRead read) {
      long changes = query.revision() == 0 ? 0 : model.revision - query.revision();
      var known = store.keyspace.counts.find(query.revision(), query.span());
      if (changes == 0) {
        if (!query.keysOnly() && !query.countOnly() && store.count(query.span()) > 0) {
          routes.add(read.resident() ? Route.CACHED_PAIRS : Route.CURRENT_INDEX);
        }
      } else if (known == null) {
        if (changes < 10 || changes >= MANY_CHANGES) {
          routes.add(changes < 10 ? Route.UNDONE_CHANGES : Route.FULL_SCAN);
        }
      } else if (changes > 4 * store.count(known.span())
          && store.count(known.span()) <= 2 * store.count(query.span())) {
        routes.add(
            known.span().equals(query.span())
                ? Route.COUNT_OF_THE_PAGE_BEFORE
                : Route.COUNT_OF_AN_EARLIER_PAGE);
      }
    }

    private void endPage() {
      if (reads.isEmpty()) {
        return;
      }
      var open = reads.remove(gen.below(reads.size()));
      var page = open.read.run();
      assertThat(page).as("%s", open.query).isEqualTo(open.expected);
      store.fillCache(open.read);
      store.remember(open.query, page);
      if (page.more() && !page.pairs().isEmpty()) {
        var last = gen.oneIn(4) ? gen.oneOf(page.pairs()) : page.pairs().getLast();
        listings.add(
            new Listing(
                new Span(last.key().successor(), open.query.span().end()),
                open.query.revision() > 0 ? open.query.revision() : page.revision()));
      }
    }
  }
}
