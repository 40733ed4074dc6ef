package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Generated keys never repeat, and the free slots are a stack of limited size.
final class WriteKeysProperty {
  @Test
  void a_write_gets_the_latest_free_slot_with_a_higher_number_or_a_new_slot() {
    int dropped = 0;
    for (int seed : Seeds.upTo(100)) {
      var random = new SplittableRandom(seed);
      int capacity = random.nextInt(4);
      var keys = new WriteKeys(capacity);
      var open = new ArrayList<WriteKeys.Generated>();
      var free = new ArrayList<WriteKeys.Generated>();
      var slots = new HashSet<String>();
      for (int step = 0; step < 40; step++) {
        if (open.isEmpty() || random.nextBoolean()) {
          var key = keys.acquire();
          if (free.isEmpty()) {
            assertThat(slots.add(key.slot())).as("seed %d: the slot is new", seed).isTrue();
          } else {
            var last = free.remove(free.size() - 1);
            assertThat(key.slot()).as("seed %d", seed).isEqualTo(last.slot());
            assertThat(key.sequence()).as("seed %d", seed).isGreaterThan(last.sequence());
          }
          open.add(key);
        } else {
          var key = open.remove(random.nextInt(open.size()));
          if (random.nextInt(4) == 0) {
            // A key from before a step back of the clock.
            key = new WriteKeys.Generated(key.slot(), key.sequence() + 3_600_000_000L);
          }
          keys.release(key);
          if (free.size() < capacity) {
            free.add(key);
          } else {
            dropped++;
          }
        }
      }
    }
    assertThat(dropped).isPositive();
  }
}
