package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The deletion of many keys, which delays all later writes.
final class LongDeletionTest {
  private static final int KEYS = 6000;
  private static final int KEPT = 100;

  private final MapEngine engine = new MapEngine();
  private final MvccStore store = MvccStore.open(engine, MvccOptions.DEFAULT);

  private WriteBatch apply(List<Mutation> mutations, List<Outcome> outcomes) {
    var batch = new WriteBatch();
    outcomes.addAll(store.apply(mutations, LoadedValues.NOTHING, batch).outcomes());
    engine.write(batch);
    return batch;
  }

  private static Bytes key(int number) {
    return Bytes.of("key-%05d".formatted(number));
  }

  @Test
  void its_rows_reach_the_engine_in_the_order_of_the_tables() {
    var puts = new ArrayList<Mutation>();
    for (int i = 0; i < KEYS; i++) {
      puts.add(new Operation.Put(key(i), key(i), 0, false, false, false));
    }
    apply(puts, new ArrayList<>());
    long before = store.revision();

    var outcomes = new ArrayList<Outcome>();
    var span = new Span(key(KEPT), Bytes.of("z"));
    var batch = apply(List.of(new Operation.DeleteRange(span, false)), outcomes);
    assertThat(outcomes)
        .containsExactly(new Outcome.Done(new Result.Deleted(before + 1, KEYS - KEPT, List.of())));
    assertThat(store.revision()).isEqualTo(before + 1);

    assertThat(batch.singleChanges()).as("rows besides the computed ones").hasSize(1);
    var rows = batch.changes().stream().map(change -> ((WriteBatch.Change.Put) change).key());
    var keys = rows.toList();
    assertThat(keys).hasSize(2 * (KEYS - KEPT) + 1);
    int descents = 0;
    for (int i = 1; i < keys.size(); i++) {
      descents += keys.get(i).compareTo(keys.get(i - 1)) < 0 ? 1 : 0;
    }
    assertThat(descents).as("each table is visited once").isLessThanOrEqualTo(2);

    var again = MvccStore.open(engine, MvccOptions.DEFAULT);
    assertThat(again.revision()).isEqualTo(store.revision());
    assertThat(again.bytes()).isEqualTo(store.bytes());
  }
}
