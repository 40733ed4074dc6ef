package io.concordkv.txn;

import static io.concordkv.txn.LockedShard.rank;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A coordinator whose shard lies between two participants reserves its key `a` between their
/// votes.
final class ReservationTest {
  private static final long BEFORE = 1;
  private static final long OWN = 2;
  private static final long AFTER = 3;

  private final LockedShard shard = new LockedShard(OWN, DeadlockRule.PREVENT);

  private static TransactionPart part(long shard) {
    var delete = new Operation.DeleteRange(Span.of(Bytes.of("a")), false);
    var content = new Operation.GuardedCommit(List.of(), List.of(delete), List.of());
    return new TransactionPart(shard, content, "", 0);
  }

  /// Returns after the first vote.
  private TransactionId begin(int place) {
    shard.transactions.orderBy(_ -> place);
    var key = Bytes.wrap(new byte[CommitAttempt.UNCLAIMED_KEY_BYTES + 1]);
    var parts = List.of(part(BEFORE), part(AFTER), part(OWN));
    var id =
        shard.transactions.begin(
            new CommitAttempt(rank(5), key, false, true, parts, CommitAttempt.UNKNOWN_AGE_MILLIS),
            shard.nanos);
    vote(id, BEFORE, new StepResult.Done(1));
    return id;
  }

  private void vote(TransactionId id, long from, StepResult result) {
    shard.transactions.receive(new TransactionMessage.Vote(id, from, result), shard.nanos);
    shard.perform();
  }

  private List<Long> asked() {
    return shard.messages.stream()
        .flatMap(output ->
            output instanceof TransactionOutput.Send(var to, TransactionMessage.Prepare _)
                ? Stream.of(to)
                : Stream.empty())
        .toList();
  }

  private List<AttemptResult> results() {
    return shard.messages.stream()
        .flatMap(output ->
            output instanceof TransactionOutput.Answer(_, var result)
                ? Stream.of(result)
                : Stream.empty())
        .toList();
  }

  private TransactionId intent() {
    var holder = shard.prepare(rank(9), 0, "a");
    shard.apply();
    return holder;
  }

  @Test
  void later_shards_are_asked_only_when_the_own_keys_are_free() {
    var holder = intent();
    begin(1);
    shard.pass(500);
    assertThat(asked()).containsExactly(BEFORE);

    shard.resolve(holder);

    assertThat(asked()).containsExactly(BEFORE, AFTER);
  }

  @Test
  void an_interactive_lock_is_answered_after_the_decision_and_does_not_delay_it() {
    var id = begin(1);
    long lock = shard.lock(rank(2), false, "a");
    assertThat(shard.answers).doesNotContainKey(lock);

    vote(id, AFTER, new StepResult.Done(1));
    shard.apply();

    assertThat(results()).containsExactly(new AttemptResult.Committed(List.of()));
    assertThat(shard.answers).containsEntry(lock, new LockAnswer.Granted());
  }

  @Test
  void an_older_commit_waits_and_then_follows_the_decision() {
    var id = begin(1);
    var older = shard.prepare(rank(1), 1000, "a");
    assertThat(shard.proposed).isEmpty();

    vote(id, AFTER, new StepResult.Done(1));

    assertThat(shard.proposed)
        .map(entry -> ((TransactionEntry.OfTransaction) entry).transaction())
        .containsExactly(id, older);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void an_attempt_that_ends_releases_its_keys(boolean logged) {
    var id = begin(1);
    var next = shard.prepare(rank(1), 1000, "a");

    vote(id, AFTER, logged ? new StepResult.Failed(0) : new StepResult.Locked(next));
    shard.pass(10);

    assertThat(shard.hasProposed(next)).isTrue();
  }

  @Test
  void an_attempt_that_ends_while_it_waits_reserves_nothing() {
    var holder = intent();
    var id = begin(1);

    vote(id, BEFORE, new StepResult.Unknown());
    shard.resolve(holder);

    assertThat(asked()).containsExactly(BEFORE);
    assertThat(shard.hasProposed(shard.prepare(rank(7), 0, "a"))).isTrue();
  }

  @Test
  void a_reservation_that_waits_too_long_ends_the_attempt() {
    intent();
    begin(1);

    shard.pass(60_000);

    assertThat(results()).containsExactly(new AttemptResult.Again());
  }

  @ParameterizedTest
  @CsvSource({"-1, 1", "2, 0"})
  void a_decision_gives_up_early_only_if_its_order_is_unknown(int place, int results) {
    intent();
    vote(begin(place), AFTER, new StepResult.Done(1));

    shard.pass(500);

    assertThat(results()).hasSize(results);
  }
}
