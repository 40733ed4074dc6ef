package io.concordkv.txn;

import static io.concordkv.txn.LockedShard.rank;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The leader of a shard at its limits, and between the proposal and the application of an entry.
final class LeaderLimitsTest {
  private final LockedShard shard = new LockedShard(1, DeadlockRule.DETECT);

  private static TransactionPart part(long shard) {
    Operation delete = new Operation.DeleteRange(Span.of(Bytes.of("a")), false);
    return new TransactionPart(
        shard, new Operation.GuardedCommit(List.of(), List.of(delete), List.of()), "", 0);
  }

  private TransactionId begin(boolean waits, long... shards) {
    var parts = LongStream.of(shards).mapToObj(LeaderLimitsTest::part).toList();
    var id =
        shard.transactions.begin(
            new CommitAttempt(
                rank(1), Bytes.of("key"), false, waits, parts, CommitAttempt.UNKNOWN_AGE_MILLIS),
            shard.nanos);
    shard.perform();
    return id;
  }

  private void receive(TransactionMessage message) {
    shard.transactions.receive(message, shard.nanos);
    shard.perform();
  }

  private void vote(TransactionId id, long voter) {
    receive(new TransactionMessage.Vote(id, voter, new StepResult.Done(1)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_repeated_vote_counts_once(boolean waits) {
    var id = begin(waits, 2, 3, 4, 1);
    vote(id, 2);
    int messages = shard.messages.size();
    vote(id, 2);
    assertThat(shard.messages).hasSize(messages);
    vote(id, 3);
    assertThat(shard.proposed).isEmpty();

    vote(id, 4);
    vote(id, 4);

    assertThat(shard.proposed).singleElement().isInstanceOf(TransactionEntry.Decide.class);
  }

  @Test
  void each_of_many_records_is_deleted_once_and_only_after_its_confirmation() {
    var ids = new ArrayList<TransactionId>();
    for (int i = 0; i <= 2100; i++) {
      ids.add(begin(false, 2, 1));
      vote(ids.getLast(), 2);
      shard.apply();
    }
    var unconfirmed = ids.remove(1000);
    ids.forEach(id -> receive(new TransactionMessage.Resolved(id, 2)));

    // A full entry waits for no timer, and a lost one is repeated.
    shard.pass(0);
    var first = shard.proposed.removeFirst();
    shard.transactions.applied(first, new StepResult.Unknown(), shard.nanos);
    for (int from = 0; from < ids.size(); from += 1000) {
      shard.pass(1000);
      shard.pass(1000);
      var portion = ids.subList(from, Math.min(ids.size(), from + 1000));
      assertThat(shard.proposed).containsExactly(new TransactionEntry.Forget(portion, 0));
      shard.apply();
    }

    shard.messages.clear();
    shard.pass(2000);
    assertThat(shard.messages)
        .containsExactly(
            new TransactionOutput.Send(2, new TransactionMessage.Resolve(unconfirmed, true)));
  }

  @Test
  void an_attempt_that_has_proposed_its_decision_outlasts_its_time_limit() {
    var id = begin(false, 2, 1);
    vote(id, 2);
    shard.messages.clear();

    shard.pass(60_000);
    assertThat(shard.messages).isEmpty();
    shard.apply();

    assertThat(shard.messages)
        .contains(new TransactionOutput.Answer(id, new AttemptResult.Committed(List.of())));
  }

  @Test
  void a_lock_waits_for_a_proposed_commit_of_another_transaction_on_its_keys() {
    var _ = shard.prepare(rank(1), 0, "a", "b");
    long other = shard.lock(rank(2), false, "a");
    long own = shard.lock(rank(1), false, "b");
    long elsewhere = shard.lock(rank(3), false, "c");
    assertThat(shard.answers).containsOnlyKeys(own, elsewhere);

    shard.pass(1000);

    assertThat(shard.answers)
        .containsEntry(
            other,
            new LockAnswer.Refused(
                ErrorCode.LOCK_HELD, "a commit of another transaction has not ended"));
  }

  @Test
  void a_deposed_leader_sends_waiting_requests_to_its_successor() {
    var _ = shard.lock(rank(1), false, "a");
    long waiting = shard.lock(rank(2), false, "a");

    shard.transactions.end();
    shard.perform();

    assertThat(shard.answers).containsEntry(waiting, new LockAnswer.Moved());
  }

  @Test
  void a_request_beyond_the_limit_of_locks_gets_none() {
    var _ = shard.lock(rank(1), false, "held");

    long refused =
        shard.lock(rank(2), false, Collections.nCopies(100_000, "a").toArray(String[]::new));

    assertThat(shard.answers)
        .containsEntry(refused, new LockAnswer.Refused(ErrorCode.TOO_MANY_REQUESTS, ""));
    assertThat(shard.transactions.lockHolders(10, shard.nanos)).hasSize(1);
  }

  @Test
  void a_full_queue_votes_against_the_next_transaction() {
    var holder = shard.prepare(rank(1), 0, "a");
    shard.apply();
    shard.messages.clear();
    for (int i = 0; i < LockQueue.MAX_WAITING; i++) {
      var _ = shard.prepare(rank(2), 500, "a");
    }

    var last = shard.prepare(rank(2), 500, "a");

    assertThat(shard.messages)
        .containsExactly(
            new TransactionOutput.Send(
                99, new TransactionMessage.Vote(last, 1, new StepResult.Locked(holder))));
    assertThat(shard.proposed).isEmpty();
  }
}
