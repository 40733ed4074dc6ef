package io.concordkv.node.intent;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommitKey;
import io.concordkv.testkit.Simulation;
import io.concordkv.txn.Priority;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The rules by which a shard turns adds into puts.
final class StoredAddsTest {
  private static final TransactionId ID = new TransactionId(9, 4, 1);
  private static final Bytes COUNTER = Bytes.of("n");
  private static final Bytes KEY = Bytes.of("0123456789abcdef");

  private final Simulation simulation = new Simulation(1).withoutFaultSites();
  private final TestShard shard = new TestShard(simulation, "a");

  private static Operation.GuardedCommit part(Addition add) {
    return new Operation.GuardedCommit(List.of(add.condition()), List.of(add.put()), List.of());
  }

  private StepResult decide(Addition add) {
    return shard.step(new Command.Decide(ID, List.of(), KEY, false, false, part(add), false));
  }

  private void put(String value, long lease) {
    assertThat(
            shard.change(new Operation.Put(COUNTER, Bytes.of(value), lease, false, false, false)))
        .isNull();
  }

  /// The cache of recent values is empty afterwards.
  private void reopen() {
    shard.reopen(Collections.nCopies((int) shard.index(), Bytes.EMPTY));
  }

  @ParameterizedTest
  @CsvSource({
    "007, 1, 8",
    "-0, -1, -1",
    "9223372036854775806, 1, 9223372036854775807",
    "0, -9223372036854775808, -9223372036854775808",
    "-9223372036854775808, 9223372036854775807, -1",
    "5, 0, 5"
  })
  void a_stored_integer_gets_the_sum(String value, long delta, long sum) {
    put(value, 0);
    reopen();
    assertThat(decide(new Addition(COUNTER, delta, sum, sum))).isEqualTo(new StepResult.Done(3));
    assertThat(shard.keys()).containsExactly("n=" + sum + "@3");
  }

  @ParameterizedTest
  @CsvSource({
    "'', 1, NOT_AN_INTEGER",
    "'5 ', 1, NOT_AN_INTEGER",
    "+5, 1, NOT_AN_INTEGER",
    "٥, 1, NOT_AN_INTEGER",
    "9223372036854775808, -1, NOT_AN_INTEGER",
    "000000000000000000005, 1, NOT_AN_INTEGER",
    "9223372036854775807, 1, INTEGER_OVERFLOW",
    "-1, -9223372036854775808, INTEGER_OVERFLOW"
  })
  void a_bad_value_stays(String value, long delta, ErrorCode error) {
    put(value, 0);
    assertThat(decide(new Addition(COUNTER, delta, Long.MIN_VALUE, Long.MAX_VALUE)))
        .isEqualTo(new StepResult.Refused(error));
    assertThat(shard.keys()).containsExactly("n=" + value + "@2");
  }

  @ParameterizedTest
  @CsvSource({"7, 5", "0,"})
  void the_put_of_a_journal_gives_the_sum_of_a_key_with_a_fingerprint(int fingerprint, Long sum) {
    var key = new CommitKey(KEY, fingerprint, null).encode();
    var put = new Operation.Put(COUNTER, Bytes.of("5"), 0, false, false, false);
    var part = new Operation.GuardedCommit(List.of(), List.of(put), List.of());
    shard.step(new Command.Decide(ID, List.of(), key, false, false, part, false));
    assertThat(shard.transactions().sum(key)).isEqualTo(sum);
  }

  @Test
  void a_sum_beyond_a_bound_fails_as_a_condition() {
    assertThat(decide(new Addition(COUNTER, -1, 0, 9))).isEqualTo(new StepResult.Failed(0));
    assertThat(decide(new Addition(COUNTER, 10, 0, 9))).isEqualTo(new StepResult.Failed(0));
    assertThat(shard.keys()).isEmpty();
  }

  @Test
  void a_prepared_add_locks_its_key_and_keeps_its_lease_across_a_restart() {
    assertThat(shard.change(new Mutation.GrantLease(7, 60))).isNull();
    put("1", 7);
    var rank = new TransactionRank(Priority.NORMAL, 1, 2, 3);
    shard.step(
        new Command.Prepare(
            ID, rank, part(new Addition(COUNTER, 2, Long.MIN_VALUE, Long.MAX_VALUE))));
    reopen();
    assertThat(decide(new Addition(COUNTER, 1, Long.MIN_VALUE, Long.MAX_VALUE)))
        .isEqualTo(new StepResult.Locked(ID));
    shard.step(new Command.Resolve(ID, true));
    assertThat(shard.keys()).containsExactly("n=3@3");
    assertThat(shard.change(new Mutation.RevokeLease(7))).isNull();
    assertThat(shard.keys()).isEmpty();
  }

  private StepResult decide(String key, Operation.Put put) {
    var add = new Addition(COUNTER, 1, 0, 9);
    var part = new Operation.GuardedCommit(List.of(add.condition()), List.of(put), List.of());
    var idempotencyKey = Bytes.of(key.repeat(16));
    return shard.step(new Command.Decide(ID, List.of(), idempotencyKey, false, false, part, false));
  }

  @Test
  void the_lease_of_an_add_matters_only_for_a_missing_key() {
    assertThat(decide("a", Addition.putToExistingKey(COUNTER)))
        .isEqualTo(new StepResult.Refused(ErrorCode.KEY_NOT_FOUND));
    assertThat(decide("a", Addition.putWithLease(COUNTER, 7)))
        .isEqualTo(new StepResult.Refused(ErrorCode.LEASE_NOT_FOUND));
    assertThat(shard.change(new Mutation.GrantLease(7, 60))).isNull();
    assertThat(decide("a", Addition.putWithLease(COUNTER, 7))).isEqualTo(new StepResult.Done(2));
    assertThat(decide("b", Addition.putWithLease(COUNTER, 8))).isEqualTo(new StepResult.Done(3));
    assertThat(decide("c", Addition.putToExistingKey(COUNTER))).isEqualTo(new StepResult.Done(4));
    assertThat(shard.keys()).containsExactly("n=3@4");
    assertThat(shard.change(new Mutation.RevokeLease(7))).isNull();
    assertThat(shard.keys()).isEmpty();
  }

  @Test
  void a_prepared_add_keeps_the_locks_of_the_other_conditions() {
    var add = new Addition(Bytes.of("other"), 1, Long.MIN_VALUE, Long.MAX_VALUE);
    var missing =
        new Compare(Span.of(COUNTER), Compare.Target.VERSION, Compare.Result.EQUAL, 0, Bytes.EMPTY);
    var part =
        new Operation.GuardedCommit(
            List.of(missing, add.condition()), List.of(add.put()), List.of());
    shard.step(new Command.Prepare(ID, new TransactionRank(Priority.NORMAL, 1, 2, 3), part));
    assertThat(Objects.requireNonNull(shard.transactions().intent(ID)).part().compares())
        .containsExactly(missing);
    assertThat(decide(new Addition(COUNTER, 1, 0, 9))).isEqualTo(new StepResult.Locked(ID));
  }

  @Test
  void a_commit_with_several_adds_stores_no_sum() {
    var adds = Stream.of(COUNTER, KEY).map(key -> new Addition(key, 1, 0, 9)).toList();
    var part =
        new Operation.GuardedCommit(
            adds.stream().map(Addition::condition).toList(),
            adds.stream().<Operation>map(Addition::put).toList(),
            List.of());
    assertThat(shard.step(new Command.Decide(ID, List.of(), KEY, false, false, part, false)))
        .isEqualTo(new StepResult.Done(2));
    assertThat(shard.transactions().sum(KEY)).isNull();
  }

  @Test
  void the_sum_of_a_single_add_outlasts_later_writes_and_a_restart() {
    decide(new Addition(COUNTER, -5, Long.MIN_VALUE, Long.MAX_VALUE));
    put("100", 0);
    reopen();
    assertThat(decide(new Addition(COUNTER, -5, Long.MIN_VALUE, Long.MAX_VALUE)))
        .isEqualTo(new StepResult.CommittedEarlier());
    assertThat(shard.transactions().sum(KEY)).isEqualTo(-5);
    assertThat(shard.keys()).containsExactly("n=100@3");
  }

  /// Older releases check the length of the value in each row of a backup.
  @Test
  void a_copy_of_an_outcome_keeps_its_sum_and_the_length_of_its_value() {
    decide(new Addition(COUNTER, 5, Long.MIN_VALUE, Long.MAX_VALUE));
    var rows = shard.rows();
    rows.keySet().removeIf(key -> !TransactionKeys.OUTCOMES.contains(key));
    assertThat(rows)
        .hasSize(1)
        .allSatisfy((key, value) -> {
          TransactionKeys.check(key, value);
          var copy = TransactionKeys.imported(key, value, 9);
          assertThat(TransactionKeys.sum(TransactionKeys.imported(copy, value, 12))).isEqualTo(5);
          assertThat(
                  TransactionKeys.sum(
                      TransactionKeys.imported(TransactionKeys.outcome(false, 1), value, 9)))
              .isNull();
        });
  }
}
