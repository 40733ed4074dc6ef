package io.concordkv.sim.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.node.command.Command;
import io.concordkv.txn.Priority;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.util.List;
import org.junit.jupiter.api.Test;

class TransactionModelTest {
  private static final TransactionId ONE = new TransactionId(3, 1, 1);
  private static final TransactionId TWO = new TransactionId(3, 1, 2);
  private static final Bytes KEY = Bytes.of("0123456789abcdef");

  private final ApiModel keys = new ApiModel();
  private final TransactionModel transactions = new TransactionModel(keys);
  private long index;

  private static Operation.Put put(String key, String value) {
    return new Operation.Put(Bytes.of(key), Bytes.of(value), 0, false, false, false);
  }

  /// Writes `key` if `compared` does not exist.
  private static Operation.GuardedCommit part(String compared, String key) {
    var span = Span.of(Bytes.of(compared));
    var absent = new Compare(span, Compare.Target.VERSION, Compare.Result.EQUAL, 0, Bytes.EMPTY);
    return new Operation.GuardedCommit(List.of(absent), List.of(put(key, "new")), List.of());
  }

  private StepResult prepare(TransactionId transaction, String compared, String key) {
    var rank = new TransactionRank(Priority.NORMAL, 0, 1, transaction.number());
    return apply(new Command.Prepare(transaction, rank, part(compared, key)));
  }

  private StepResult decide(TransactionId transaction, boolean resent, String compared) {
    return apply(
        new Command.Decide(
            transaction, List.of(2L), KEY, resent, false, part(compared, "d"), false));
  }

  private StepResult apply(Command.TransactionStep step) {
    return transactions.apply(step, ++index, null);
  }

  private String value(String key) {
    var pair = keys.at(Bytes.of(key), keys.revision());
    return pair == null ? "" : pair.value().toUtf8();
  }

  @Test
  void pending_writes_take_effect_when_the_transaction_commits() {
    assertThat(prepare(ONE, "a", "b")).isInstanceOf(StepResult.Done.class);
    assertThat(value("b")).isEmpty();
    apply(new Command.Resolve(ONE, true));
    apply(new Command.Resolve(ONE, true));

    assertThat(value("b")).isEqualTo("new");
    assertThat(keys.revision()).isEqualTo(2);
    assertThat(transactions.intents()).isEmpty();
  }

  @Test
  void pending_writes_of_an_aborted_transaction_disappear() {
    prepare(ONE, "a", "b");
    apply(new Command.Resolve(ONE, false));

    assertThat(value("b")).isEmpty();
    assertThat(prepare(TWO, "a", "b")).isInstanceOf(StepResult.Done.class);
  }

  @Test
  void an_intent_excludes_writes_of_its_conditions_and_all_access_to_its_writes() {
    prepare(ONE, "a", "b");

    assertThat(transactions.holder(put("a", "x"))).isEqualTo(ONE);
    assertThat(transactions.holder(put("b", "x"))).isEqualTo(ONE);
    assertThat(transactions.holder(put("c", "x"))).isNull();
    assertThat(transactions.holder(read("a"))).isNull();
    assertThat(transactions.holder(read("b"))).isEqualTo(ONE);
    assertThat(prepare(TWO, "a", "c")).isInstanceOf(StepResult.Done.class);
    apply(new Command.Resolve(TWO, false));
    assertThat(prepare(TWO, "b", "c")).isEqualTo(new StepResult.Locked(ONE));
  }

  private static Mutation read(String key) {
    var range = new Operation.Range(RangeQuery.of(Span.of(Bytes.of(key))));
    return new Operation.GuardedCommit(List.of(), List.of(range), List.of());
  }

  @Test
  void a_false_condition_fails_the_part() {
    keys.apply(put("a", "x"));

    assertThat(prepare(ONE, "a", "b")).isEqualTo(new StepResult.Failed(0));
    assertThat(transactions.intents()).isEmpty();
  }

  @Test
  void a_commit_that_is_sent_again_takes_effect_once() {
    assertThat(decide(ONE, false, "a")).isInstanceOf(StepResult.Done.class);
    assertThat(decide(TWO, true, "a")).isEqualTo(new StepResult.CommittedEarlier());
    assertThat(keys.revision()).isEqualTo(2);
    assertThat(transactions.records()).containsExactly(ONE);
    apply(new Command.Forget(List.of(ONE), index));
    assertThat(transactions.records()).isEmpty();
    assertThat(decide(TWO, true, "a")).isInstanceOf(StepResult.Done.class);
  }

  @Test
  void the_failure_of_a_resent_commit_is_final() {
    keys.apply(put("a", "x"));
    assertThat(decide(ONE, true, "a")).isEqualTo(new StepResult.Failed(0));
    keys.apply(new Operation.DeleteRange(Span.of(Bytes.of("a")), false));

    assertThat(decide(TWO, true, "a")).isEqualTo(new StepResult.Failed(-1));
    assertThat(value("d")).isEmpty();
  }
}
