package io.concordkv.client.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.transaction.Transaction;
import io.concordkv.proto.v1.CommitRequest;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A block without an idempotency key that scans one shard, and then needs the service `Store`.
final class ShardedScansTest {
  private final MemoryStore store = new MemoryStore();
  private int runs;

  @BeforeEach
  void fill() {
    store.sharded.add("");
    store.put("", "a/1", "x");
    store.put("", "a/2", "x");
  }

  /// Scans `a/`, and continues with `first` in the first run only. Each run adds the number of
  /// keys.
  private void count(Consumer<Transaction> first) {
    store.transact(tx -> {
      int keys = tx.scanPrefix("a/").size();
      if (runs++ == 0) {
        first.accept(tx);
      }
      tx.add("a-count", keys);
      return keys;
    });
  }

  @Test
  void its_add_is_atomic_and_its_scan_counts_as_one_read() {
    count(_ -> store.put("", "a-count", "10"));
    assertThat(runs).isOne();
    assertThat(store.get("", "a-count")).isEqualTo("12");
    assertThat(store.commits)
        .singleElement()
        .returns(true, commit -> commit.getWrites(0).hasAdd())
        .returns(1, CommitRequest::getValidateCount);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_change_of_the_range_is_a_conflict(boolean creates) {
    count(_ -> {
      if (creates) {
        store.put("", "a/3", "x");
      } else {
        store.delete("", "a/2");
      }
    });
    assertThat(store.get("", "a-count")).isEqualTo(creates ? "3" : "1");
  }

  @Test
  void a_scan_that_cannot_be_repeated_prevents_the_commit() {
    count(tx -> {
      store.failure = new IllegalStateException("no member is reachable");
      try {
        tx.in("other");
      } catch (RuntimeException ignoredByTheBlock) {
        store.failure = null;
        store.put("", "a/3", "x");
      }
    });
    assertThat(store.get("", "a-count")).isEqualTo("3");
  }
}
