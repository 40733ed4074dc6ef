package io.concordkv.txn;

import static io.concordkv.txn.LockedShard.rank;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The time limit for the votes of a commit over two shards.
final class CommitTimeoutTest {
  private static final long OTHER = 2;
  private static final long LATE_MILLIS = 60_000;

  private final LockedShard shard = new LockedShard(1, DeadlockRule.PREVENT);

  private static TransactionPart part(long shard) {
    var delete = new Operation.DeleteRange(Span.of(Bytes.of("a")), false);
    var content = new Operation.GuardedCommit(List.of(), List.of(delete), List.of());
    return new TransactionPart(shard, content, "", 0);
  }

  private TransactionId begin() {
    var attempt =
        new CommitAttempt(
            rank(1),
            Bytes.of("key"),
            false,
            false,
            List.of(part(OTHER), part(1)),
            CommitAttempt.UNKNOWN_AGE_MILLIS);
    var id = shard.transactions.begin(attempt, shard.nanos);
    shard.perform();
    return id;
  }

  private List<AttemptResult> results() {
    return shard.messages.stream()
        .filter(TransactionOutput.Answer.class::isInstance)
        .map(output -> ((TransactionOutput.Answer) output).result())
        .toList();
  }

  /// A first attempt asks all shards at once. If it waited, two such attempts could deadlock.
  @Test
  void a_first_attempt_does_not_wait_for_locks() {
    begin();
    assertThat(shard.messages)
        .singleElement()
        .extracting(output -> ((TransactionOutput.Send) output).message())
        .extracting(message -> ((TransactionMessage.Prepare) message).waitMillis())
        .isEqualTo(0L);
  }

  @Test
  void a_commit_without_a_vote_ends_without_a_conflict() {
    begin();
    shard.pass(LATE_MILLIS);
    assertThat(results()).containsExactly(new AttemptResult.Interrupted());
  }

  @Test
  void a_decision_in_the_log_stands_however_late_it_is_applied() {
    var id = begin();
    var vote = new TransactionMessage.Vote(id, OTHER, new StepResult.Done(5));
    shard.transactions.receive(vote, shard.nanos);
    shard.perform();
    assertThat(shard.proposed).hasOnlyElementsOfType(TransactionEntry.Decide.class).hasSize(1);
    shard.pass(LATE_MILLIS);
    assertThat(results()).isEmpty();
    shard.apply();
    assertThat(results()).containsExactly(new AttemptResult.Committed(List.of()));
  }
}
