package io.concordkv.sim.transaction;

import static io.concordkv.sim.transaction.TransactionDrain.MIN_ENDED_PER_MINUTE;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TransactionDrainTest {
  private long open = 100;
  private int minutes;

  private boolean drains(int endedPerMinute, int stuck) {
    return TransactionDrain.await(
        reached -> {
          minutes++;
          open = Math.max(stuck, open - endedPerMinute);
          return reached.getAsBoolean();
        },
        () -> open);
  }

  @Test
  void a_backlog_may_take_several_minutes_at_the_lowest_rate() {
    assertThat(drains(MIN_ENDED_PER_MINUTE, 0)).isTrue();
    assertThat(minutes).isEqualTo(6);
  }

  @Test
  void a_lower_rate_fails_after_one_minute() {
    assertThat(drains(MIN_ENDED_PER_MINUTE - 1, 0)).isFalse();
    assertThat(minutes).isEqualTo(1);
  }

  @Test
  void one_transaction_that_never_ends_fails() {
    assertThat(drains(60, 1)).isFalse();
    assertThat(minutes).isEqualTo(3);
  }
}
