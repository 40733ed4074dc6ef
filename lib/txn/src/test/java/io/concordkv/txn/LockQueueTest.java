package io.concordkv.txn;

import static io.concordkv.txn.LockedShard.rank;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The order in which commits get the locks of other commits.
final class LockQueueTest {
  private final LockedShard shard = new LockedShard(1, DeadlockRule.PREVENT);
  private TransactionId holder = new TransactionId(0, 0, 0);

  @BeforeEach
  void lock() {
    holder = shard.prepare(rank(1), 0, "a");
    shard.apply();
  }

  @Test
  void a_higher_priority_and_then_the_older_transaction_goes_first() {
    var young = shard.prepare(rank(Priority.NORMAL, 5), 500, "a");
    var low = shard.prepare(rank(Priority.LOW, 2), 500, "a");
    var old = shard.prepare(rank(Priority.NORMAL, 4), 500, "a");
    var high = shard.prepare(rank(Priority.HIGH, 6), 500, "a");
    for (var next : new TransactionId[] {high, old, young, low}) {
      assertThat(shard.hasProposed(next)).isFalse();
      shard.resolve(holder);
      assertThat(shard.hasIntent(next) || shard.hasProposed(next)).isTrue();
      shard.apply();
      holder = next;
    }
  }

  /// Otherwise a stream of small transactions would hold back a large one for ever.
  @Test
  void a_transaction_does_not_overtake_an_older_one_that_waits() {
    var older = shard.prepare(rank(2), 500, "a", "b");
    var younger = shard.prepare(rank(3), 0, "b");
    assertThat(shard.hasProposed(older)).isFalse();
    assertThat(shard.hasProposed(younger)).isFalse();
    assertThat(shard.hasProposed(shard.prepare(rank(4), 0, "c"))).isTrue();
  }
}
