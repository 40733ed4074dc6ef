package io.concordkv.node.intent;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import org.junit.jupiter.api.Test;

final class StoredOutcomesTest {
  private static Bytes key(long index) {
    return new ByteWriter(16).u64(index * 0x9E3779B97F4A7C15L).u64(index).finish();
  }

  /// A replica that restarts must know the same keys as one that does not.
  @Test
  void a_decision_in_a_full_table_drops_only_the_oldest_key_from_memory_and_from_disk() {
    var outcomes = new StoredOutcomes();
    for (long index = 1; index < CommitOutcomes.MAX_KEYS; index++) {
      outcomes.ofFirstRequests.add(key(index), index, true, null, 0);
    }

    for (long dropped = 0; dropped < 3; dropped++) {
      long index = CommitOutcomes.MAX_KEYS + dropped;
      var batch = new WriteBatch();
      outcomes.add(key(index), false, index, false, null, batch);

      assertThat(outcomes.find(key(dropped))).isNull();
      assertThat(outcomes.find(key(dropped + 1))).isTrue();
      assertThat(outcomes.find(key(index))).isFalse();
      assertThat(
              batch.changes().stream()
                  .filter(WriteBatch.Change.DeleteRange.class::isInstance)
                  .toList())
          .isEqualTo(
              dropped == 0
                  ? List.of()
                  : List.of(
                      new WriteBatch.Change.DeleteRange(
                          TransactionKeys.outcomesUpTo(false, dropped))));
    }
  }
}
