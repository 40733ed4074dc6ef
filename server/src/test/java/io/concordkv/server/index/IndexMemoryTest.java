package io.concordkv.server.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import org.junit.jupiter.api.Test;

class IndexMemoryTest {
  @Test
  void neither_queries_nor_another_keyspace_take_the_memory_of_a_small_index() {
    var budget = MemoryBudget.ofHeap(128 << 20);
    var memory = new IndexMemory(budget);
    budget.charge(MemoryUse.ANSWERS, budget.totalBytes());
    try (var large = memory.open(2);
        var more = memory.open(2);
        var small = memory.open(3)) {
      large.resize(budget.limitBytes(MemoryUse.INDEXES) / 4 * 3);

      assertThat(more.tryResize(1 << 20)).isFalse();
      assertThat(small.tryResize(1 << 20)).isTrue();
      assertThat(memory.isTight()).isTrue();
    }
    assertThat(budget.usedBytes(MemoryUse.INDEXES)).isZero();
  }
}
