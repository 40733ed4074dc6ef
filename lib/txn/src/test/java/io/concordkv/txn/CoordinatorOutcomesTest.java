package io.concordkv.txn;

import static io.concordkv.txn.LockedShard.rank;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/// What the coordinator tells its client and its participants, and how long it keeps its records.
final class CoordinatorOutcomesTest {
  private static final long OWN = 1;
  private static final long MINUTE_MILLIS = 60_000;
  private static final StepResult REFUSED = new StepResult.Refused(ErrorCode.NO_SPACE);

  private final LockedShard shard = new LockedShard(OWN, DeadlockRule.PREVENT);

  /// Begins an attempt. Each letter is a part that reads or writes: first in the shards 2, 3 and so
  /// on, and last in the coordinator's.
  private TransactionId begin(String kinds) {
    var parts = new ArrayList<TransactionPart>();
    for (int i = 0; i < kinds.length(); i++) {
      Operation delete = new Operation.DeleteRange(Span.of(Bytes.of("a")), false);
      var writes = kinds.charAt(i) == 'w' ? List.of(delete) : List.<Operation>of();
      var content = new Operation.GuardedCommit(List.of(), writes, List.of());
      parts.add(new TransactionPart(i == kinds.length() - 1 ? OWN : i + 2, content, "", 0));
    }
    var attempt =
        new CommitAttempt(
            rank(1), Bytes.of("key"), false, false, parts, CommitAttempt.UNKNOWN_AGE_MILLIS);
    var id = shard.transactions.begin(attempt, shard.nanos);
    shard.perform();
    return id;
  }

  private void receive(TransactionMessage message) {
    shard.transactions.receive(message, shard.nanos);
    shard.perform();
  }

  private TransactionId beginAndVote(String kinds) {
    var id = begin(kinds);
    for (long other = 2; other <= kinds.length(); other++) {
      receive(new TransactionMessage.Vote(id, other, new StepResult.Done(10 * other)));
    }
    return id;
  }

  private void applyAs(StepResult result) {
    shard.transactions.applied(shard.proposed.removeFirst(), result, shard.nanos);
    shard.perform();
  }

  private List<AttemptResult> results() {
    return shard.messages.stream()
        .filter(TransactionOutput.Answer.class::isInstance)
        .map(output -> ((TransactionOutput.Answer) output).result())
        .toList();
  }

  private static TransactionOutput abortOf(TransactionId id) {
    return new TransactionOutput.Send(2, new TransactionMessage.Resolve(id, false));
  }

  private static Stream<Arguments> votes() {
    return Stream.of(
        arguments(REFUSED, new AttemptResult.Refused(ErrorCode.NO_SPACE)),
        arguments(new StepResult.Failed(0), new AttemptResult.Failed(2, 0)),
        arguments(new StepResult.Moved(), new AttemptResult.Interrupted()),
        arguments(new StepResult.Locked(new TransactionId(9, 1, 1)), new AttemptResult.Again()),
        arguments(new StepResult.Unknown(), new AttemptResult.Interrupted()));
  }

  @ParameterizedTest
  @MethodSource("votes")
  void a_negative_vote_aborts_at_once(StepResult vote, AttemptResult result) {
    var id = begin("ww");
    receive(new TransactionMessage.Vote(id, 2, vote));
    assertThat(results()).containsExactly(result);
    assertThat(shard.messages).contains(abortOf(id));
    assertThat(shard.proposed).isEmpty();
  }

  private static Stream<Arguments> decisions() {
    return Stream.of(
        arguments(REFUSED, new AttemptResult.Refused(ErrorCode.NO_SPACE)),
        arguments(new StepResult.Failed(0), new AttemptResult.Failed(OWN, 0)),
        arguments(new StepResult.Failed(-1), new AttemptResult.Failed(0, -1)),
        arguments(new StepResult.Moved(), new AttemptResult.Interrupted()));
  }

  @ParameterizedTest
  @MethodSource("decisions")
  void a_failed_decision_aborts_the_participants(StepResult decision, AttemptResult result) {
    var id = beginAndVote("ww");
    applyAs(decision);
    assertThat(results()).containsExactly(result);
    assertThat(shard.messages).contains(abortOf(id));
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void a_decision_that_may_still_be_applied_is_unknown_and_aborts_nothing(boolean deposed) {
    var id = beginAndVote("ww");
    if (deposed) {
      shard.transactions.end();
      shard.perform();
    } else {
      applyAs(new StepResult.Unknown());
    }
    assertThat(results()).containsExactly(new AttemptResult.Unknown());
    assertThat(shard.messages).doesNotContain(abortOf(id));
  }

  @Test
  void a_commit_in_one_shard_needs_no_vote() {
    begin("w");
    assertThat(shard.transactions.isIdle()).isFalse();
    shard.apply();
    assertThat(results()).containsExactly(new AttemptResult.Committed(List.of()));
    assertThat(shard.transactions.isIdle()).isTrue();
  }

  @Test
  void a_commit_without_writes_returns_the_revision_of_each_shard() {
    beginAndVote("rr");
    shard.apply();
    var revisions =
        List.of(new AttemptResult.ShardRevision(OWN, 1), new AttemptResult.ShardRevision(2, 20));
    assertThat(results()).containsExactly(new AttemptResult.Committed(revisions));
  }

  /// The participants of such a transaction keep copies of its outcome, in case the coordinator's
  /// keyspace is dropped.
  @ParameterizedTest
  @CsvSource({"ww, false", "rww, false", "rrw, false", "wwr, true", "wrww, true"})
  void the_id_tells_whether_several_participants_write(String kinds, boolean several) {
    var ids = List.of(begin(kinds), begin(kinds), begin(kinds));
    assertThat(ids).doesNotHaveDuplicates().allMatch(id -> id.hasSeveralWriters() == several);
  }

  @Test
  void a_record_is_deleted_only_after_all_participants_have_applied_the_outcome() {
    var participants = List.of(2L, 3L);
    var id = beginAndVote("www");
    assertThat(shard.transactions.unresolved(id, participants)).isEqualTo(participants);
    shard.apply();
    receive(new TransactionMessage.Resolved(id, 2));
    shard.messages.clear();
    shard.pass(MINUTE_MILLIS);
    shard.pass(MINUTE_MILLIS);
    assertThat(shard.transactions.unresolved(id, participants)).containsExactly(3L);
    assertThat(shard.messages)
        .containsOnly(new TransactionOutput.Send(3, new TransactionMessage.Resolve(id, true)));
    assertThat(shard.proposed).isEmpty();

    receive(new TransactionMessage.Resolved(id, 3));
    for (var result : List.of(new StepResult.Unknown(), new StepResult.Done(1))) {
      assertThat(shard.transactions.isIdle()).isFalse();
      shard.pass(MINUTE_MILLIS);
      shard.pass(MINUTE_MILLIS);
      assertThat(shard.proposed).containsExactly(new TransactionEntry.Forget(List.of(id), 0));
      applyAs(result);
    }
    assertThat(shard.transactions.isIdle()).isTrue();
  }

  @Test
  void idempotency_keys_expire_after_15_minutes_and_not_earlier() {
    shard.hasOutcomes = true;
    shard.nanos = Long.MAX_VALUE / 4;
    for (int minute = 0; minute < 20; minute++) {
      shard.applied = 100L + minute;
      shard.pass(MINUTE_MILLIS);
      assertThat(shard.proposed)
          .isEqualTo(
              minute < 15
                  ? List.of()
                  : List.of(new TransactionEntry.Forget(List.of(), 100 + minute - 15)));
      shard.apply();
    }
  }
}
