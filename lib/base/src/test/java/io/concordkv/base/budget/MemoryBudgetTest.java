package io.concordkv.base.budget;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ErrorCode;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class MemoryBudgetTest {
  private static final long HEAP = 256 << 20;

  private final MemoryBudget budget = MemoryBudget.ofHeap(HEAP);

  @ParameterizedTest
  @EnumSource(MemoryUse.class)
  void all_uses_together_fit_into_the_heap_and_each_gets_its_guarantee(MemoryUse first) {
    assertThat(budget.tryReserve(first, budget.limitBytes(first))).isTrue();
    assertThat(budget.tryReserve(first, 1)).isFalse();

    for (var use : MemoryUse.values()) {
      assertThat(budget.tryReserve(use, budget.freeBytes(use))).isTrue();
      assertThat(budget.usedBytes(use)).isGreaterThanOrEqualTo(budget.guaranteedBytes(use));
    }

    long sum = Arrays.stream(MemoryUse.values()).mapToLong(budget::usedBytes).sum();
    assertThat(sum).isEqualTo(budget.totalBytes()).isLessThan(HEAP);
  }

  @Test
  void released_memory_serves_other_uses() {
    long alone = budget.freeBytes(MemoryUse.ANSWERS);
    long state = budget.limitBytes(MemoryUse.STATE);
    budget.charge(MemoryUse.STATE, state);
    assertThat(budget.freeBytes(MemoryUse.ANSWERS)).isLessThan(alone);

    budget.release(MemoryUse.STATE, state);

    assertThat(budget.freeBytes(MemoryUse.ANSWERS)).isEqualTo(alone);
  }

  @Test
  void a_charge_beyond_the_limit_leaves_the_guarantees_of_others() {
    budget.charge(MemoryUse.STATE, HEAP);

    assertThat(budget.tryReserve(MemoryUse.STATE, 1)).isFalse();
    assertThat(budget.freeBytes(MemoryUse.REQUESTS))
        .isEqualTo(budget.guaranteedBytes(MemoryUse.REQUESTS));
  }

  @Test
  void a_refusal_names_the_limit_and_the_next_step() {
    var refusal = budget.refusal(MemoryUse.WATCHES, HEAP);

    assertThat(refusal.code()).isEqualTo(ErrorCode.MEMORY_LIMIT);
    assertThat(refusal).hasMessageContainingAll("limit for watches", "-Xmx");
  }
}
