package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/// Reads with responses above the memory limit.
final class AnswerLimitTest {
  private static final int KEYS = 20;
  private static final Span ALL = new Span(Bytes.of("a"), Bytes.of("z"));

  private final MapEngine engine = new MapEngine();
  private final MvccStore store =
      MvccStore.open(
          engine,
          MvccOptions.DEFAULT.withPurgeBatch(10).withRecentPairs(4).withMaxAnswerBytes(100_000));

  AnswerLimitTest() {
    for (int i = 0; i < KEYS; i++) {
      var key = Bytes.of("key" + (char) ('a' + i));
      var put = new Operation.Put(key, Bytes.wrap(new byte[10_000]), 0, false, false, false);
      var batch = new WriteBatch();
      var _ = store.apply(List.of(put), LoadedValues.NOTHING, batch);
      engine.write(batch);
    }
  }

  private static void refused(ThrowingCallable read) {
    assertThatThrownBy(read)
        .isInstanceOfSatisfying(
            ConcordException.class,
            why -> assertThat(why.code()).isEqualTo(ErrorCode.ANSWER_TOO_LARGE));
  }

  @Test
  void a_too_large_range_is_refused_at_any_revision_and_in_a_transaction() {
    var all = RangeQuery.of(ALL);
    refused(() -> store.range(all).run());
    refused(() -> store.range(all.at(KEYS - 1)).run());
    var commit =
        new Operation.GuardedCommit(
            List.of(),
            List.of(new Operation.Range(all.limit(6)), new Operation.Range(all.limit(6))),
            List.of());
    refused(() -> store.read(commit).get());
    assertThat(engine.openViews()).isZero();
  }

  /// Prepares a put with copies of a range, each of about 31,000 bytes.
  private LoadedValues load(int present, int past) {
    var range = RangeQuery.of(ALL).limit(2);
    var operations = new ArrayList<Operation>();
    operations.addAll(Collections.nCopies(present, new Operation.Range(range)));
    operations.addAll(Collections.nCopies(past, new Operation.Range(range.at(KEYS - 1))));
    operations.add(new Operation.Put(Bytes.of("0"), Bytes.EMPTY, 0, false, false, false));
    var commit = new Operation.GuardedCommit(List.of(), operations, List.of());
    return ((MvccStore.Prepared.ToLoad) store.prepare(List.of(commit), 100_000)).load().get();
  }

  @Test
  void each_copy_of_a_range_counts_in_a_transaction_that_writes() {
    assertThat(load(0, 3)).isNotSameAs(LoadedValues.TOO_LARGE);
    assertThat(load(0, 4)).isSameAs(LoadedValues.TOO_LARGE);
    assertThat(load(2, 1)).isNotSameAs(LoadedValues.TOO_LARGE);
    assertThat(load(3, 1)).isSameAs(LoadedValues.TOO_LARGE);
  }

  @Test
  void the_pairs_of_ranges_and_events_keep_no_block_of_the_engine() {
    var blocks = new WriteBatch();
    try (var rows = engine.scan(KeyRange.ALL, Order.ASCENDING)) {
      while (rows.next()) {
        var block = rows.value().plus(Bytes.wrap(new byte[50_000]));
        blocks.put(rows.key(), block.slice(0, rows.value().length()));
      }
    }
    engine.write(blocks);
    var pairs = new ArrayList<KeyValue>();
    var format = new KeyspaceFormat(1, 1);
    try (var view = engine.view()) {
      var versions = new VersionReader(view, format);
      var entries = store.keyspace.live.now().entries(ALL, KEYS);
      pairs.addAll(versions.pairs(entries));
      pairs.addAll(versions.pairs(entries.subList(0, 1)));
      pairs.add(Objects.requireNonNull(versions.at(Bytes.of("keya"), KEYS)));
      var request = new HistoryPage.Request(1, KEYS, 1 << 20, _ -> true, true, 1 << 20);
      HistoryPage.read(view, format, request, store.revision(), -1)
          .revisions()
          .forEach(revision -> pairs.add(revision.events().getFirst().pair()));
    }
    assertThat(pairs)
        .hasSize(2 * KEYS + 2)
        .allMatch(pair -> pair.key().sharedArray().length < 100)
        .allMatch(pair -> pair.value().sharedArray().length < 10_100);
  }

  @Test
  void smaller_parts_of_the_range_are_answered() {
    var all = RangeQuery.of(ALL);
    assertThat(store.range(all.limit(8)).run().pairs()).hasSize(8);
    assertThat(store.range(all.at(KEYS - 1).limit(8)).run().pairs()).hasSize(8);
  }
}
