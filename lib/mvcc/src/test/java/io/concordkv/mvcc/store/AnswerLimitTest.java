package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/// Reads with answers above the memory limit.
final class AnswerLimitTest {
  private static final int KEYS = 20;
  private static final Span ALL = new Span(Bytes.of("a"), Bytes.of("z"));

  private final MapEngine engine = new MapEngine();
  private final MvccStore store =
      MvccStore.open(engine, new MvccOptions(1, 1, 10, 4).withMaxAnswerBytes(100_000));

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

  @Test
  void smaller_parts_of_the_range_are_answered() {
    var all = RangeQuery.of(ALL);
    assertThat(store.range(all.limit(8)).run().pairs()).hasSize(8);
    assertThat(store.range(all.at(KEYS - 1).limit(8)).run().pairs()).hasSize(8);
  }
}
