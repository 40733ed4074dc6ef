package io.concordkv.base.budget;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CircuitBreakerTest {
  private static final long MEBIBYTE = 1 << 20;

  private final MemoryBudget budget = MemoryBudget.ofHeap(256 * MEBIBYTE);
  private final CircuitBreaker breaker = budget.breaker();
  private final MemoryAccount answers = budget.account(MemoryUse.ANSWERS, "default");
  private final List<String> ends = new ArrayList<>();

  @Test
  void a_trip_refuses_only_large_calls_until_there_is_room_again() {
    breaker.trip();
    breaker.trip();
    var growing = answers.open();
    assertThat(growing.tryAdd(CircuitBreaker.SMALL_BYTES)).isTrue();
    assertThat(growing.tryAdd(1)).isFalse();
    assertThat(answers.refusal(1)).hasMessageContaining("circuit breaker");
    assertThat(answers.open().tryAdd(CircuitBreaker.SMALL_BYTES)).isTrue();
    assertThat(budget.tryReserve(MemoryUse.ANSWERS, MEBIBYTE)).isFalse();
    assertThat(budget.refusal(MemoryUse.ANSWERS, MEBIBYTE)).hasMessageContaining("circuit breaker");
    assertThat(budget.tryReserve(MemoryUse.LOG, MEBIBYTE)).isTrue();
    assertThat(budget.tryReserve(MemoryUse.REQUESTS, MEBIBYTE)).isTrue();
    assertThat(answers.exemptFromBreaker().open().tryAdd(MEBIBYTE)).isTrue();

    breaker.allow(Long.MAX_VALUE);
    assertThat(growing.tryAdd(MEBIBYTE)).isTrue();
    assertThat(breaker.isLimiting()).isFalse();
    assertThat(breaker.trips()).isOne();
  }

  @Test
  void large_calls_share_the_real_memory_that_is_left() {
    breaker.allow(10 * MEBIBYTE);
    var first = answers.open();
    assertThat(first.tryAdd(6 * MEBIBYTE)).isTrue();
    answers.open().await(6 * MEBIBYTE, 6 * MEBIBYTE, end -> ends.add("second " + end));
    assertThat(ends).isEmpty();
    first.close();
    answers.open().await(6 * MEBIBYTE, 6 * MEBIBYTE, end -> ends.add("third " + end));
    answers.open().await(1, 1, end -> ends.add("small " + end));
    breaker.trip();
    assertThat(ends).containsExactly("second GRANTED", "third TOO_LARGE", "small GRANTED");
  }

  private MemoryReservation hold(MemoryUse use, long bytes) {
    var reservation = budget.account(use, "default").open();
    reservation.charge(bytes);
    reservation.cancelWith(_ -> ends.add(use + " " + bytes));
    return reservation;
  }

  @Test
  void the_largest_open_calls_are_cancelled_once() {
    var _ = hold(MemoryUse.ANSWERS, 100_000);
    var _ = hold(MemoryUse.ANSWERS, 1000);
    var _ = hold(MemoryUse.WATCHES, 300_000);
    var _ = hold(MemoryUse.ANSWERS, 200_000);
    hold(MemoryUse.ANSWERS, 400_000).close();
    assertThat(breaker.cancelLargest(300_001)).isEqualTo(2);
    assertThat(ends).containsExactly("WATCHES 300000", "ANSWERS 200000");
    assertThat(breaker.cancelLargest(Long.MAX_VALUE)).isOne();
    assertThat(breaker.cancellations()).isEqualTo(3);
    assertThat(answers.all.cancellable).as("the small call").hasSize(1);
  }
}
