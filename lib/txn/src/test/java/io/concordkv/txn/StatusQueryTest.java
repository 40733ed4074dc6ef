package io.concordkv.txn;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/// A transaction without a record counts as aborted. So a leader replies to a status query only if
/// it has applied every record that the transaction can have.
final class StatusQueryTest {
  private static final long COORDINATOR = 1;
  private static final long PARTICIPANT = 2;

  /// Leads in term 1.
  private final LockedShard shard = new LockedShard(COORDINATOR, DeadlockRule.PREVENT);

  @Test
  void a_new_leader_replies_only_after_it_has_applied_an_entry_of_its_term() {
    var earlier = new TransactionId(COORDINATOR, 0, 1);
    shard.appliedTerm = 0;
    assertThat(query(earlier)).isEmpty();

    shard.appliedTerm = 1;
    var aborted = new TransactionMessage.StatusReply(earlier, false);
    assertThat(query(earlier)).containsExactly(new TransactionOutput.Send(PARTICIPANT, aborted));
  }

  @Test
  void a_deposed_leader_ignores_a_transaction_of_a_later_term() {
    assertThat(query(new TransactionId(COORDINATOR, 2, 1))).isEmpty();
  }

  private List<TransactionOutput> query(TransactionId id) {
    shard.transactions.receive(new TransactionMessage.StatusQuery(id, PARTICIPANT), shard.nanos);
    return shard.transactions.outputs();
  }
}
