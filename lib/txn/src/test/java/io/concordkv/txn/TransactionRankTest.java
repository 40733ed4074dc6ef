package io.concordkv.txn;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TransactionRankTest {
  private static TransactionRank rank(Priority priority, long startMillis, long node) {
    return new TransactionRank(priority, startMillis, node, 1);
  }

  @Test
  void higher_priority_precedes_age() {
    assertThat(rank(Priority.HIGH, 20, 1).precedes(rank(Priority.NORMAL, 10, 1))).isTrue();
    assertThat(rank(Priority.LOW, 10, 1).precedes(rank(Priority.NORMAL, 20, 1))).isFalse();
  }

  @Test
  void older_transaction_precedes_newer_one() {
    assertThat(rank(Priority.NORMAL, 10, 2).precedes(rank(Priority.NORMAL, 11, 1))).isTrue();
  }

  @Test
  void gateways_order_transactions_of_the_same_time() {
    assertThat(rank(Priority.NORMAL, 10, 1).precedes(rank(Priority.NORMAL, 10, -1))).isTrue();
    assertThat(rank(Priority.NORMAL, 10, 1).precedes(rank(Priority.NORMAL, 10, 1))).isFalse();
  }
}
