package io.concordkv.node.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommitKey;
import io.concordkv.node.command.WriteId;
import io.concordkv.txn.Priority;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The records that a copy accepts, and those that a journal keeps for the steps of transactions.
final class JournalRecordsTest {
  private static final TransactionId ID = new TransactionId(9, 1, 1);
  private static final Operation.Put PUT =
      new Operation.Put(Bytes.of("k"), Bytes.EMPTY, 0, false, false, false);

  private static JournalItem item(long position, Command command) {
    return JournalRecords.of(position, 0, 1, command, ShardPositions.NONE);
  }

  private static Operation.GuardedCommit comparing(Compare.Target target) {
    var compare = new Compare(Span.of(PUT.key()), target, Compare.Result.EQUAL, 0, Bytes.EMPTY);
    return new Operation.GuardedCommit(List.of(compare), List.of(PUT), List.of());
  }

  @Test
  void a_copy_accepts_only_changes_of_data_at_valid_positions() {
    var put = new Command.Change(PUT);
    JournalRecords.check(item(1, put));
    JournalRecords.check(item(Long.MAX_VALUE / 2, put));
    for (var invalid :
        List.of(
            item(0, put),
            item(Long.MAX_VALUE / 2 + 1, put),
            item(1, new Command.Auth(new AuthChange.Login("root", Bytes.of("secret"), 0))),
            new JournalItem.Drop(0, ShardPositions.NONE))) {
      assertThatThrownBy(() -> JournalRecords.check(invalid))
          .as("%s", invalid)
          .isInstanceOf(CorruptionError.class);
    }
  }

  /// A trial with shortened values would take the wrong branch of such a record.
  @ParameterizedTest
  @EnumSource(names = {"VALUE", "VERSION"})
  void a_comparison_of_values_is_found_in_each_branch_and_step(Compare.Target target) {
    var part = comparing(target);
    assertThat(
            List.<Command>of(
                new Command.Change(part),
                new Command.Change(
                    new Operation.GuardedCommit(List.of(), List.of(PUT, part), List.of())),
                new Command.Change(
                    new Operation.GuardedCommit(List.of(), List.of(), List.of(part))),
                new Command.Prepare(ID, new TransactionRank(Priority.NORMAL, 1, 1, 1), part),
                new Command.Decide(ID, List.of(2L), Bytes.EMPTY, false, false, part, false)))
        .map(command -> TrialItems.comparesValues(item(1, command)))
        .containsOnly(target == Compare.Target.VALUE);
  }

  @Test
  void a_decision_that_has_failed_is_copied_as_an_abort_without_its_writes_and_its_claim() {
    var claim =
        new CommitKey.Claim(
            WriteId.chosen("ann", Bytes.of("order"), false), 2, 0, true, Bytes.of("7"));
    var key = new CommitKey(Bytes.of("0123456789abcdef"), 2, claim);
    var decide =
        new Command.Decide(
            ID, List.of(2L), key.encode(), false, false, comparing(Compare.Target.VERSION), false);
    var nothing = new Operation.GuardedCommit(List.of(), List.of(), List.of());
    assertThat(JournalRecords.effect(decide, new StepResult.Done(2))).isEqualTo(decide);
    assertThat(JournalRecords.effect(decide, new StepResult.Failed(0)))
        .isEqualTo(
            new Command.Decide(
                ID,
                List.of(),
                new CommitKey(key.request(), 2, null).encode(),
                false,
                true,
                nothing,
                false));
  }

  /// The index of the source's log would delete other idempotency keys in the copy.
  @Test
  void a_deletion_of_records_is_copied_without_its_log_index() {
    assertThat(JournalRecords.effect(new Command.Forget(List.of(ID), 40), new StepResult.Done(2)))
        .isEqualTo(new Command.Forget(List.of(ID), 0));
  }
}
