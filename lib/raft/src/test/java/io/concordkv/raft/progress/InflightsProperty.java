package io.concordkv.raft.progress;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.testkit.Gen;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class InflightsProperty {
  @Test
  void the_ring_equals_a_map_while_it_wraps_and_grows() {
    Gen.check(
        100,
        gen -> {
          int maxMessages = gen.between(1, 12);
          int maxBytes = gen.between(1, 40);
          var ring = new Inflights(maxMessages, maxBytes);
          var model = new TreeMap<Long, Long>();
          long last = 0;
          for (int step = 0; step < 80; step++) {
            if (gen.oneIn(40)) {
              ring.clear();
              model.clear();
            } else if (ring.full() || gen.oneIn(3)) {
              long index = (model.isEmpty() ? last : model.firstKey()) + gen.between(-1, 2);
              ring.arrived(index);
              model.headMap(index, true).clear();
            } else {
              last += gen.between(1, 2);
              long size = gen.below(5);
              ring.add(last, size);
              model.put(last, size);
            }
            long bytes = model.values().stream().mapToLong(Long::longValue).sum();
            assertThat(ring.count()).isEqualTo(model.size());
            assertThat(ring.bytes()).isEqualTo(bytes);
            assertThat(ring.full()).isEqualTo(model.size() >= maxMessages || bytes >= maxBytes);
          }
        });
  }
}
