package io.concordkv.base.budget;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.MemoryReservation.WaitResult;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class MemoryAccountTest {
  private final MemoryBudget budget = MemoryBudget.ofHeap(256 << 20);
  private final MemoryAccount greedy = budget.account(MemoryUse.ANSWERS, "greedy");
  private final MemoryAccount modest = budget.account(MemoryUse.ANSWERS, "modest");
  private final List<String> ends = new ArrayList<>();

  private MemoryReservation await(MemoryAccount account, String name, long least, long wanted) {
    var reservation = account.open();
    reservation.await(least, wanted, end -> ends.add(name + " " + end));
    return reservation;
  }

  @Test
  void an_owner_at_the_limit_leaves_memory_to_others() {
    var all = greedy.open();
    assertThat(all.tryAdd(greedy.limitBytes())).isTrue();
    assertThat(greedy.open().tryAdd(1)).isFalse();
    assertThat(greedy.refusal(1)).hasMessageContaining("the limit for answers has 0 bytes free");
    var _ = await(greedy, "greedy", 1, 1);
    var small = await(modest, "modest", 1 << 20, 1 << 20);
    assertThat(ends).containsExactly("modest GRANTED");

    small.close();
    all.close();
    all.close();
    all.charge(5);
    assertThat(ends).containsExactly("modest GRANTED", "greedy GRANTED");
    assertThat(budget.usedBytes(MemoryUse.ANSWERS)).isEqualTo(1);
  }

  @Test
  void reservations_of_an_owner_wait_in_order() {
    long half = greedy.limitBytes() / 2;
    var first = await(greedy, "first", half + 1, half + 1);
    var second = await(greedy, "second", half + 1, half + 1);
    var _ = await(greedy, "third", 1, 1);
    assertThat(greedy.open().tryAdd(1)).isFalse();
    assertThat(first.tryAdd(1)).isTrue();
    second.close();
    assertThat(ends).containsExactly("first GRANTED", "second CLOSED", "third GRANTED");
  }

  @Test
  void a_wait_ends_when_no_release_can_follow() {
    long limit = greedy.limitBytes();
    var large = await(greedy, "large", limit / 2, 2 * limit);
    assertThat(large.bytes()).isEqualTo(limit);
    var _ = await(modest, "huge", limit + 1, limit + 1);
    large.close();
    assertThat(ends).containsExactly("large " + WaitResult.GRANTED, "huge " + WaitResult.TOO_LARGE);
  }
}
