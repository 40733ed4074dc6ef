package io.concordkv.txn;

import static io.concordkv.txn.LockedShard.rank;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Span;
import java.util.List;
import org.junit.jupiter.api.Test;

final class InteractiveLocksTest {
  private static final LockAnswer GRANTED = new LockAnswer.Granted();

  private final LockedShard shard = new LockedShard(1, DeadlockRule.PREVENT);

  private static void assertRefused(
      LockedShard shard, long request, ErrorCode code, String... details) {
    assertThat(shard.answers.get(request))
        .isInstanceOfSatisfying(
            LockAnswer.Refused.class,
            refused -> {
              assertThat(refused.code()).isEqualTo(code);
              assertThat(refused.detail()).contains(details);
            });
  }

  @Test
  void a_lock_excludes_other_transactions_until_its_release() {
    long first = shard.lock(rank(1), false, "a");
    long second = shard.lock(rank(2), false, "a", "b");
    long elsewhere = shard.lock(rank(3), false, "c");
    assertThat(shard.answers).containsOnlyKeys(first, elsewhere).containsValue(GRANTED);
    shard.release(rank(1));
    assertThat(shard.answers.get(second)).isEqualTo(GRANTED);
    assertThat(shard.transactions.isIdle()).isFalse();
    shard.release(rank(2));
    shard.release(rank(3));
    assertThat(shard.transactions.isIdle()).isTrue();
  }

  @Test
  void shared_locks_exclude_only_exclusive_ones() {
    long first = shard.lockShared(rank(1), "a");
    long second = shard.lockShared(rank(2), "a");
    long exclusive = shard.lock(rank(3), false, "a");
    assertThat(shard.answers).containsOnlyKeys(first, second);
    shard.release(rank(1));
    assertThat(shard.answers).doesNotContainKey(exclusive);
    shard.release(rank(2));
    assertThat(shard.answers.get(exclusive)).isEqualTo(GRANTED);
  }

  @Test
  void a_higher_priority_and_then_the_older_transaction_goes_first() {
    shard.lock(rank(1), false, "a");
    long young = shard.lock(rank(Priority.NORMAL, 5), false, "a");
    long old = shard.lock(rank(Priority.NORMAL, 4), false, "a");
    long high = shard.lock(rank(Priority.HIGH, 6), false, "a");
    long low = shard.lock(rank(Priority.LOW, 2), false, "a");
    shard.release(rank(1));
    assertThat(shard.answers).containsKey(high).doesNotContainKeys(young, old, low);
    shard.release(rank(Priority.HIGH, 6));
    assertThat(shard.answers).containsKey(old).doesNotContainKeys(young, low);
    shard.release(rank(4));
    assertThat(shard.answers).containsKey(young).doesNotContainKey(low);
  }

  @Test
  void a_wait_ends_after_a_second_and_names_the_holder_and_the_time() {
    shard.lock(rank(0xabc), false, "a");
    shard.pass(200);
    long late = shard.lock(rank(0xabd), false, "a");
    shard.pass(999);
    assertThat(shard.answers).doesNotContainKey(late);
    shard.pass(1);
    assertRefused(
        shard, late, ErrorCode.LOCK_HELD, "transaction 0007-00000abc has locked 'a' for 1200 ms");
  }

  @Test
  void a_transaction_with_locks_does_not_wait_for_an_older_one() {
    shard.lock(rank(1), false, "a");
    shard.lock(rank(2), false, "b");
    long old = shard.lock(rank(1), true, "b");
    assertThat(shard.answers).doesNotContainKey(old);
    long young = shard.lock(rank(2), true, "a");
    shard.pass(19);
    assertThat(shard.answers).doesNotContainKey(young);
    shard.pass(1);
    assertRefused(shard, young, ErrorCode.DEADLOCK, "0007-00000001", "'a'");
    // It has lost its locks.
    assertThat(shard.answers.get(old)).isEqualTo(GRANTED);
  }

  /// The older transaction comes later, and would go first.
  @Test
  void a_waiting_transaction_with_locks_ends_when_an_older_one_waits_for_the_same_key() {
    shard.lock(rank(9), false, "a");
    shard.lock(rank(5), false, "b");
    long young = shard.lock(rank(5), true, "a");
    assertThat(shard.answers).doesNotContainKey(young);
    shard.lock(rank(1), false, "a");
    shard.pass(20);
    assertRefused(shard, young, ErrorCode.DEADLOCK, "0007-00000001");
  }

  /// The response to a commit can be earlier at a client than the end of its locks in some shard.
  @Test
  void a_transaction_with_locks_waits_for_one_that_ends_soon() {
    shard.lock(rank(1), false, "a");
    long next = shard.lock(rank(2), true, "a");
    shard.pass(10);
    shard.release(rank(1));
    assertThat(shard.answers.get(next)).isEqualTo(GRANTED);
  }

  @Test
  void locks_end_without_a_sign_of_life() {
    shard.lock(rank(1), false, "a");
    long second = shard.lock(rank(2), false, "b");
    for (int i = 0; i < 4; i++) {
      shard.pass(2000);
      shard.transactions.keepLocks(rank(2), shard.nanos);
    }
    assertThat(shard.answers).containsKey(second);
    var holders = shard.transactions.lockHolders(10, shard.nanos);
    assertThat(holders).containsExactly(new LockHolder(rank(2), List.of(Bytes.of("b")), 8000));
  }

  @Test
  void locks_end_after_30_s() {
    shard.lock(rank(1), false, "a");
    for (int i = 0; i < 29; i++) {
      shard.pass(1000);
      shard.transactions.keepLocks(rank(1), shard.nanos);
    }
    assertThat(shard.transactions.lockHolders(10, shard.nanos)).hasSize(1);
    shard.pass(1000);
    assertThat(shard.transactions.lockHolders(10, shard.nanos)).isEmpty();
  }

  @Test
  void a_commit_removes_the_lock_of_another_transaction_after_100_ms() {
    shard.lock(rank(1), false, "a");
    var impatient = shard.prepare(rank(2), 0, "a");
    var patient = shard.prepare(rank(3), 500, "a");
    var own = shard.prepare(rank(1), 0, "a");
    assertThat(shard.hasProposed(own)).isTrue();
    shard.apply();
    shard.resolve(own);
    shard.pass(90);
    assertThat(shard.hasProposed(patient)).isFalse();
    shard.pass(10);
    assertThat(shard.hasProposed(patient)).isTrue();
    assertThat(shard.hasProposed(impatient)).isFalse();
  }

  @Test
  void a_commit_with_locks_passes_older_commits_that_wait_for_them() {
    shard.lock(rank(2), false, "a");
    var older = shard.prepare(rank(1), 500, "a");
    var own = shard.prepare(rank(2), 0, "a");
    assertThat(shard.hasProposed(own)).isTrue();
    assertThat(shard.hasProposed(older)).isFalse();
  }

  @Test
  void a_lock_is_granted_when_earlier_commits_have_ended() {
    var commit = shard.prepare(rank(1), 0, "a");
    shard.apply();
    long lock = shard.lock(rank(2), false, "a");
    assertThat(shard.answers).isEmpty();
    // Otherwise a stream of commits would go first for ever.
    var later = shard.prepare(rank(0), 0, "a");
    assertThat(shard.hasProposed(later)).isFalse();
    shard.resolve(commit);
    assertThat(shard.answers.get(lock)).isEqualTo(GRANTED);
  }

  @Test
  void the_next_transaction_gets_the_lock_before_the_outcome_of_the_last_one_is_applied() {
    shard.lock(rank(1), false, "a");
    var last = shard.prepare(rank(1), 0, "a");
    shard.apply();
    long next = shard.lock(rank(2), false, "a");
    long later = shard.lock(rank(3), false, "a");
    assertThat(shard.answers).doesNotContainKeys(next, later);

    shard.commit(last);
    assertThat(shard.hasIntent(last)).isTrue();
    assertThat(shard.answers).containsEntry(next, GRANTED).doesNotContainKey(later);
    var commit = shard.prepare(rank(2), 0, "a");
    assertThat(shard.hasProposed(commit)).isTrue();
    assertThat(shard.proposed)
        .hasSize(2)
        .first()
        .isEqualTo(new TransactionEntry.Resolve(last, true, 0));
  }

  @Test
  void a_transaction_keeps_its_locks_if_its_commit_fails() {
    shard.lock(rank(1), false, "a");
    var failed = shard.prepare(rank(1), 0, "a");
    shard.apply();
    long next = shard.lock(rank(2), false, "a");
    shard.resolve(failed);
    assertThat(shard.answers).doesNotContainKey(next);
    assertThat(shard.hasProposed(shard.prepare(rank(1), 0, "a"))).isTrue();
  }

  @Test
  void a_repeated_request_gets_one_answer() {
    shard.lock(rank(1), false, "a");
    var request = shard.lock(rank(2), false, "a");
    shard.release(rank(1));
    assertThat(shard.answers).containsKey(request);
    shard.answers.clear();
    long again = shard.lock(rank(2), true, "a");
    assertThat(shard.answers.get(again)).isEqualTo(GRANTED);
  }

  @Test
  void a_cycle_within_a_shard_is_found_at_once() {
    var detecting = new LockedShard(1, DeadlockRule.DETECT);
    detecting.lock(rank(1), false, "a");
    detecting.lock(rank(2), false, "b");
    detecting.lock(rank(3), false, "c");
    long first = detecting.lock(rank(1), true, "b");
    long second = detecting.lock(rank(2), true, "c");
    long third = detecting.lock(rank(3), true, "a");
    assertRefused(
        detecting,
        third,
        ErrorCode.DEADLOCK,
        "transaction 0007-00000003 waits for 'a' of transaction 0007-00000001",
        "which waits for 'b' of transaction 0007-00000002",
        "which waits for 'c' of transaction 0007-00000003");
    assertThat(detecting.answers).containsKey(second).doesNotContainKey(first);
  }

  @Test
  void a_cycle_over_two_shards_is_found_after_50_ms() {
    var one = new LockedShard(1, DeadlockRule.DETECT);
    var two = new LockedShard(2, DeadlockRule.DETECT);
    one.lock(rank(1), false, "a");
    two.lock(rank(2), false, "b");
    two.lock(rank(1), true, "b");
    long young = one.lock(rank(2), true, "a");
    one.pass(49);
    two.pass(49);
    assertThat(one.messages).isEmpty();
    one.pass(1);
    assertThat(one.messages)
        .singleElement()
        .isInstanceOfSatisfying(
            TransactionOutput.SendProbe.class,
            sent -> {
              assertThat(sent.probe().target()).isEqualTo(rank(1));
              two.transactions.search(sent.probe(), two.nanos);
            });
    two.perform();
    assertThat(two.messages)
        .last()
        .isInstanceOfSatisfying(
            TransactionOutput.AbortLock.class,
            abort -> {
              assertThat(abort.shard()).isEqualTo(1);
              one.transactions.abortLock(abort.rank(), abort.reason(), one.nanos);
            });
    one.perform();
    assertRefused(one, young, ErrorCode.DEADLOCK, "waits for 'a'", "waits for 'b'");
  }

  @Test
  void a_waiting_read_holds_back_later_commits() {
    var first = shard.prepare(rank(1), 0, "a");
    shard.apply();
    var spans = List.of(new Span(Bytes.of("a"), Bytes.of("z")));
    shard.transactions.await(new ReadBarrier(rank(2), shard.applied, spans), shard.nanos);
    var second = shard.prepare(rank(3), 500, "b");
    assertThat(shard.hasProposed(second)).isFalse();
    shard.resolve(first);
    assertThat(shard.hasProposed(second)).isTrue();
  }

  @Test
  void a_read_that_no_longer_waits_holds_nothing_back() {
    var first = shard.prepare(rank(1), 0, "a");
    shard.apply();
    var spans = List.of(new Span(Bytes.of("a"), Bytes.of("z")));
    shard.transactions.await(new ReadBarrier(rank(2), shard.applied, spans), shard.nanos);
    var second = shard.prepare(rank(3), 500, "b");
    shard.pass(299);
    assertThat(shard.hasProposed(second)).isFalse();
    shard.pass(1);
    assertThat(shard.hasProposed(second)).isTrue();
    assertThat(shard.hasIntent(first)).isTrue();
  }
}
