package io.concordkv.mvcc.store;

import static io.concordkv.mvcc.store.ModelledStore.ALL;
import static io.concordkv.mvcc.store.ModelledStore.commit;
import static io.concordkv.mvcc.store.ModelledStore.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Requests that exceed the size of one step, or take another way because of their size.
final class LargeStepsTest {
  private final ModelledStore data = new ModelledStore();

  private static Bytes padded(String text, int bytes) {
    return Bytes.of(text + "x".repeat(bytes));
  }

  private void assertAllRevisions() {
    for (var store : List.of(data.store, data.reopened())) {
      for (long revision = 2; revision <= store.revision(); revision++) {
        data.assertRange(store, RangeQuery.of(ALL).at(revision));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"9, 400000", "9000, 1"})
  void a_range_of_several_steps_joins_cached_and_stored_pairs(int keys, int valueBytes) {
    data.apply(
        commit(
            IntStream.range(0, keys)
                .mapToObj(i -> put(Bytes.of("k" + i), padded("v" + i, valueBytes), 0))
                .toList()));
    data.apply(put(Bytes.of("k3"), Bytes.of("new"), 0));
    var store = data.reopened();
    try (var read = store.range(RangeQuery.of(ALL))) {
      assertThat(read.step()).as("a second step").isTrue();
    }

    // Each read caches some of its pairs for the next one.
    for (long revision : List.of(3L, 2L, 3L)) {
      data.assertRange(store, RangeQuery.of(ALL).at(revision));
    }
  }

  /// The changed keys exceed the memory of a past range, and their rows that of a revocation.
  @Test
  void a_lease_with_few_but_long_keys_ends_in_one_revision_and_its_past_stays_readable() {
    data.apply(new Mutation.GrantLease(1, 60), put(Bytes.of("k2 without a lease"), Bytes.EMPTY, 0));
    data.apply(
        commit(
            IntStream.range(0, 5)
                .mapToObj(i -> put(padded("k" + i, 900_000), Bytes.of("v" + i), 1))
                .toList()));

    data.apply(new Mutation.RevokeLease(1));

    assertThat(data.store.revision()).isEqualTo(4);
    assertAllRevisions();
  }

  @ParameterizedTest
  @CsvSource({"a, z, false", "a, z, true", "z, a, false"})
  void a_range_reads_a_revision_that_its_own_batch_has_made_and_replaced(
      String from, String to, boolean keysOnly) {
    data.apply(new Mutation.GrantLease(1, 60), put(Bytes.of("b"), Bytes.of("stored"), 1));
    var query =
        new RangeQuery(
            new Span(Bytes.of(from), Bytes.of(to)),
            0,
            3,
            RangeQuery.SortOrder.NONE,
            RangeQuery.SortTarget.KEY,
            keysOnly,
            false,
            0,
            0,
            0,
            0,
            0);

    data.apply(
        put(Bytes.of("c"), Bytes.of("first"), 1),
        put(Bytes.of("c"), Bytes.of("second"), 0),
        commit(List.of(put(Bytes.of("b"), Bytes.EMPTY, 0), new Operation.Range(query))));

    assertAllRevisions();
  }
}
