package io.concordkv.base.budget;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class DynamicThresholdTest {
  @Test
  void the_room_ends_where_only_the_reserve_is_free() {
    var random = new SplittableRandom(1);
    for (int i = 0; i < 2000; i++) {
      var threshold = new DynamicThreshold(random.nextLong(1000), random.nextLong(200));
      long held = random.nextLong(2000);
      long free = random.nextLong(2000);
      long room = 0;
      while (free - room > threshold.reserveBytes(held + room + 1)) {
        room++;
      }

      assertThat(Math.max(0, threshold.roomBytes(held, free))).isBetween(room - 1, room);
    }
  }

  @Test
  void an_owner_with_many_watches_gets_more_after_a_larger_one_is_refused() {
    var budget = MemoryBudget.ofHeap(512 << 20);
    var medium = budget.account(MemoryUse.WATCHES, "medium");
    var large = budget.account(MemoryUse.WATCHES, "large");
    assertThat(medium.open().tryAdd(10 << 20)).isTrue();

    assertThat(large.open().tryAdd(large.freeBytes())).isTrue();

    assertThat(large.open().tryAdd(100)).isFalse();
    assertThat(medium.open().tryAdd(5 << 20)).isTrue();
  }
}
