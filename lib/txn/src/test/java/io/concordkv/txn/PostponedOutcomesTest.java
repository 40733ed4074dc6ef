package io.concordkv.txn;

import static io.concordkv.txn.LockedShard.rank;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A participant proposes the outcome of a transaction together with the next entry, unless a
/// request waits for it.
final class PostponedOutcomesTest {
  private final LockedShard shard = new LockedShard(1, DeadlockRule.PREVENT);
  private TransactionId first = new TransactionId(0, 0, 0);

  @BeforeEach
  void prepare() {
    first = shard.prepare(rank(1), 0, "a");
    shard.apply();
  }

  private TransactionEntry outcome() {
    return new TransactionEntry.Resolve(first, true, 0);
  }

  @Test
  void an_outcome_waits_for_the_next_entry_and_precedes_it() {
    shard.commit(first);
    assertThat(shard.proposed).isEmpty();
    assertThat(shard.transactions.hasPostponed()).isTrue();
    assertThat(shard.transactions.isIdle()).isFalse();

    var second = shard.prepare(rank(2), 0, "b");
    assertThat(shard.proposed).hasSize(2).first().isEqualTo(outcome());
    assertThat(shard.hasProposed(second)).isTrue();
  }

  @Test
  void an_outcome_does_not_wait_for_long() {
    shard.commit(first);
    shard.transactions.proposePostponed();
    shard.perform();
    assertThat(shard.proposed).containsExactly(outcome());
    shard.commit(first);
    assertThat(shard.proposed).hasSize(1);
  }

  @Test
  void a_commit_does_not_wait_for_an_intent_that_ends_before_it_in_the_log() {
    var early = shard.prepare(rank(2), 0, "a");
    assertThat(shard.hasProposed(early)).isFalse();
    shard.commit(first);
    var second = shard.prepare(rank(3), 0, "a");
    assertThat(shard.hasProposed(second)).isTrue();
    var third = shard.prepare(rank(4), 0, "a");
    assertThat(shard.hasProposed(third)).isFalse();
    shard.apply();
    assertThat(shard.hasIntent(first)).isFalse();
    assertThat(shard.hasIntent(second)).isTrue();
  }

  @Test
  void a_commit_that_waits_follows_the_outcome_at_once() {
    var second = shard.prepare(rank(2), 500, "a");
    assertThat(shard.hasProposed(second)).isFalse();
    shard.commit(first);
    assertThat(shard.proposed).hasSize(2).first().isEqualTo(outcome());
    assertThat(shard.hasProposed(second)).isTrue();
  }

  @Test
  void an_outcome_is_urgent_if_a_lock_waits_for_it() {
    shard.commit(first);
    long lock = shard.lock(rank(2), false, "a");
    assertThat(shard.proposed).containsExactly(outcome());
    assertThat(shard.answers).containsKey(lock);
  }

  /// The request can be earlier than the outcome.
  @Test
  void an_outcome_is_urgent_if_a_read_waits_for_it() {
    shard.transactions.await(new ReadBarrier(rank(2), 0, List.of()), shard.nanos);
    shard.perform();
    shard.commit(first);
    assertThat(shard.proposed).containsExactly(outcome());
  }

  /// Otherwise a stream of transactions would lock the key in each of its entries.
  @Test
  void a_change_without_a_transaction_gets_a_moment_without_intents() {
    shard.excludedChanges++;
    shard.commit(first);
    assertThat(shard.proposed).containsExactly(outcome());
    assertThat(shard.hasProposed(shard.prepare(rank(2), 0, "a"))).isFalse();
    shard.apply();
    assertThat(shard.hasProposed(shard.prepare(rank(3), 0, "a"))).isTrue();
  }
}
