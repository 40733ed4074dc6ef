package io.concordkv.storage.engine.bplustree;

import static io.concordkv.stress.Stress.shared;
import static io.concordkv.stress.Stress.together;

import io.concordkv.base.Check;
import io.concordkv.storage.engine.bplustree.page.PageCache;
import io.concordkv.storage.engine.bplustree.page.PageFormat;
import io.concordkv.stress.Stress;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class UnitAllocatorStressTest {
  @Test
  void a_unit_has_one_owner_and_is_freed_with_the_last_tree_that_uses_it() {
    Stress.modelCheck(() -> {
      var space = shared(new UnitAllocator(new PageCache(0)));
      space.begin(1);
      long old = space.allocate(1);
      space.begin(2);
      long[] got = new long[2];
      together(
          () -> {
            var dead = new FreedPages();
            dead.add(PageFormat.place(old, 1), 1);
            space.retire(1, dead);
            got[0] = space.allocate(1);
            Check.that(!space.end(2), "the older tree still has a reader");
          },
          () -> got[1] = space.allocate(2));
      Check.that(got[0] != old && got[1] != old, "units of an old tree are not reused");
      Check.that(got[0] < got[1] || got[0] > got[1] + 1, "no unit is allocated twice");
      Check.that(space.takenUnits() == 4, "all units are counted");
      Check.that(space.end(1), "the tree has no reader left");
      Check.that(space.takenUnits() == 3 && space.allocate(1) == old, "the unit is free again");
    });
  }
}
