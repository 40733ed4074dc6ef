package io.concordkv.index.service;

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

  @Test
  void full_indexes_beside_a_full_budget_leave_room_in_the_heap() {
    long heap = 1L << 30;
    var budget = MemoryBudget.ofHeap(heap);
    for (var use : MemoryUse.values()) {
      budget.charge(use, budget.freeBytes(use));
    }
    var memory = new IndexMemory(budget);
    int keyspace = 2;
    while (memory.open(keyspace).tryAdd(1 << 20)) {
      keyspace++;
    }

    assertThat(budget.totalBytes() - budget.unusedBytes())
        .isBetween(budget.totalBytes(), heap / 100 * 87);
  }
}
