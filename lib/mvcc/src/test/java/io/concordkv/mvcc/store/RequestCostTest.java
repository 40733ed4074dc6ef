package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.RangeQuery.SortOrder;
import io.concordkv.mvcc.RangeQuery.SortTarget;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Revision;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchHub;
import io.concordkv.mvcc.watch.WatchOptions;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/// A request reads what it returns or changes. The same limits hold for stores of two sizes.
@ParameterizedClass
@ValueSource(ints = {300, 3000})
final class RequestCostTest {
  /// Too large for the cache of recent pairs.
  private static final Bytes VALUE = Bytes.wrap(new byte[5000]);

  private static final RangeQuery PODS = RangeQuery.of(Span.prefix(Bytes.of("/pods/")));

  private final MapEngine engine = new MapEngine();
  private final MvccStore store =
      MvccStore.open(
          engine, MvccOptions.DEFAULT.withMaxAnswerBytes(1_000_000).withLongDeletion(100));
  private final int keys;

  RequestCostTest(int keys) {
    this.keys = keys;
    IntStream.range(0, keys).forEach(i -> apply(put(key(i))));
  }

  private static Bytes key(int number) {
    return Bytes.of("/pods/" + (100_000 + number));
  }

  private static Operation.Put put(Bytes key) {
    return new Operation.Put(key, VALUE, 0, false, false, false);
  }

  private List<Revision> apply(Mutation change) {
    assertThat(store.answers(change)).isTrue();
    var loaded =
        switch (store.prepare(List.of(change))) {
          case MvccStore.Prepared.Ready(var ready) -> ready;
          case MvccStore.Prepared.ToLoad(var load) -> load.get();
        };
    var batch = new WriteBatch();
    var applied = store.apply(List.of(change), loaded, batch);
    engine.write(batch);
    return applied.revisions();
  }

  private Result.Ranged read(RangeQuery query) {
    assertThat(store.footprint(query).answerBytes()).isLessThan(200_000);
    var page = store.range(query).run();
    store.remember(query, page);
    return page;
  }

  /// Checks the reads since the last call.
  private void hasRead(long rows, long values) {
    assertThat(engine.readRows).as("rows").isLessThanOrEqualTo(rows);
    assertThat(engine.readBytes / VALUE.length()).as("values").isLessThanOrEqualTo(values);
    engine.readRows = 0;
    engine.readBytes = 0;
  }

  private static RangeQuery sorted(
      SortOrder order, SortTarget target, long limit, long minModRevision) {
    return new RangeQuery(
        PODS.span(), limit, 0, order, target, false, false, minModRevision, 0, 0, 0, 0);
  }

  @Test
  void each_page_of_a_list_under_writes() {
    long revision = store.revision();
    for (int at = 0; at < keys; at += 20) {
      // Other members serve the pages between.
      if (at % 60 != 40) {
        var from = at == 0 ? PODS.span().key() : key(at - 1).successor();
        var page = read(RangeQuery.of(new Span(from, PODS.span().end())).at(revision).limit(20));
        assertThat(page.count()).isEqualTo(keys - at);
        assertThat(page.pairs())
            .map(KeyValue::key)
            .isEqualTo(IntStream.range(at, at + 20).mapToObj(RequestCostTest::key).toList());
        assertThat(page.pairs())
            .allMatch(pair -> pair.version() == 1 && pair.modRevision() <= revision);
        hasRead(300, 21);
      }
      for (int i = 0; i < 5; i++) {
        apply(put(key((at * 7 + i) % keys)));
        apply(put(key(at + i + 30).plus(Bytes.of("new"))));
      }
      apply(new Operation.DeleteRange(Span.of(key(at * 13 % keys)), false));
    }
  }

  @Test
  void a_count_and_keys_at_a_past_revision() {
    long revision = store.revision();
    apply(put(key(5)));
    apply(new Operation.DeleteRange(Span.of(key(99)), false));
    for (boolean count : List.of(true, false)) {
      var query =
          new RangeQuery(
              PODS.span(),
              50,
              revision,
              SortOrder.NONE,
              SortTarget.KEY,
              true,
              count,
              0,
              0,
              0,
              0,
              0);
      assertThat(read(query).count()).isEqualTo(keys);
      hasRead(15, 0);
    }
  }

  @Test
  void the_head_of_a_queue_behind_tombstones_one_revision_back() {
    apply(new Operation.DeleteRange(new Span(key(0), key(keys / 2)), false));
    apply(put(key(keys)));
    assertThat(read(PODS.limit(1).at(store.revision() - 1)).pairs())
        .map(KeyValue::key)
        .containsExactly(key(keys / 2));
    hasRead(10, 2);
  }

  @Test
  void sorted_and_filtered_reads_alone_and_in_transactions() {
    var queries = new ArrayList<>(List.of(sorted(SortOrder.NONE, SortTarget.KEY, 0, keys)));
    for (var target :
        List.of(SortTarget.KEY, SortTarget.CREATE, SortTarget.MOD, SortTarget.VERSION)) {
      Stream.of(SortOrder.values()).forEach(order -> queries.add(sorted(order, target, 2, 0)));
    }
    for (var each : queries) {
      for (var query : List.of(each, each.at(keys + 1))) {
        assertThat(read(query).pairs()).hasSize(2);
        var _ =
            store
                .read(
                    new Operation.GuardedCommit(
                        List.of(), List.of(new Operation.Range(query)), List.of()))
                .get();
        apply(
            new Operation.GuardedCommit(
                List.of(), List.of(put(Bytes.of("other")), new Operation.Range(query)), List.of()));
        hasRead(100, 9);
      }
    }
  }

  @Test
  void an_order_by_value_holds_only_its_answer() {
    assertThat(read(sorted(SortOrder.DESCEND, SortTarget.VALUE, 2, 0)).pairs()).hasSize(2);
  }

  @Test
  void a_start_reads_no_value_and_a_purge_only_its_changes() {
    assertThat(MvccStore.open(engine, MvccOptions.DEFAULT).bytes()).isEqualTo(store.bytes());
    hasRead(keys + 10, 0);
    purge();
    hasRead(keys + 10, keys / 100);
    IntStream.range(0, 10).forEach(i -> apply(put(key(i))));
    purge();
    hasRead(50, 0);
  }

  private void purge() {
    apply(new Mutation.Compact(store.revision()));
    for (var step = store.purgeStep(); step != null; step = store.purgeStep()) {
      var batch = new WriteBatch();
      store.purged(Objects.requireNonNull(store.purge(step)).get(), batch);
      engine.write(batch);
    }
  }

  @Test
  void a_refused_read_and_a_long_deletion() {
    assertThatThrownBy(() -> store.range(PODS).run()).isInstanceOf(ConcordException.class);
    var deletion = new Operation.DeleteRange(PODS.span(), false);
    assertThat(store.footprint(deletion)).isEqualTo(RequestFootprint.NONE);
    apply(deletion);
    hasRead(5, 0);
  }

  @Test
  void previous_pairs_for_many_watches_with_requests_for_progress() {
    var simulation = new Simulation(1).withoutFaultSites();
    var hub =
        new WatchHub(
            store,
            simulation.env("node"),
            WatchOptions.DEFAULT,
            damage -> {
              throw damage;
            },
            () -> null);
    var answers = new ArrayList<WatchAnswer>();
    var stream =
        hub.open(
            new WatchSink() {
              @Override
              public boolean ready() {
                return true;
              }

              @Override
              public void send(WatchAnswer answer) {
                answers.add(answer);
              }
            });
    for (int i = 0; i < 3; i++) {
      stream.create(new WatchRequest(PODS.span(), 0, 0, true, true, false, false, false));
    }
    for (int i = 0; i < 20; i++) {
      hub.publish(apply(put(key(i))));
      stream.progress();
      assertThat(hub.laggingWatchers()).isZero();
      var _ = simulation.step();
    }
    simulation.runFor(Duration.ofSeconds(1));
    assertThat(answers.stream().flatMap(each -> each.events().stream()))
        .hasSize(60)
        .allMatch(event -> event.previous() != null);
    assertThat(answers).filteredOn(each -> each.watchId() == -1).hasSize(20);
    assertThat(answers).map(WatchAnswer::revision).isSorted();
    hasRead(25, 20);
  }
}
