package io.concordkv.storage.engine.bplustree;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Simulation;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// A checkpoint drops the pairs of deleted ranges, also in subtrees without another change.
final class TreeRangeDeletionProperty {
  private static final int KEYS = 400;
  private static final BPlusTreeOptions OPTIONS = TinyTrees.options(128, 2, 2, 8 << 10, 4, 4096);

  @Test
  void the_tree_equals_a_sorted_map() {
    Gen.check(60, TreeRangeDeletionProperty::once);
  }

  private static void once(Gen gen) {
    var model = new TreeMap<Bytes, Bytes>();
    try (var engine = BPlusTreeEngine.open(new Simulation(gen.seed()).env("n"), "tree", OPTIONS)) {
      for (int step = 0; step < 25; step++) {
        var batch = new WriteBatch();
        for (int change = gen.between(1, 3); change > 0; change--) {
          int from = gen.below(KEYS);
          int to = from + gen.below(gen.oneOf(4, KEYS / 2));
          if (gen.flag()) {
            var range = new KeyRange(key(from), gen.oneIn(8) ? null : key(to));
            batch.deleteRange(range);
            model.keySet().removeIf(range::contains);
          } else {
            for (int i = from; i < to; i++) {
              var value = Bytes.of(Integer.toString(step).repeat(gen.oneIn(20) ? 200 : 1));
              batch.put(key(i), value);
              model.put(key(i), value);
            }
          }
        }
        engine.write(batch);
        if (gen.flag()) {
          engine.sync();
          assertThat(engine.validate()).isNotNegative();
          assertThat(engine.count()).isEqualTo(model.size());
        }
        var key = key(gen.below(KEYS));
        assertThat(engine.get(key)).isEqualTo(model.get(key));
        assertThat(engine.scan(KeyRange.ALL, Order.ASCENDING).stream().toList())
            .isEqualTo(List.copyOf(model.entrySet()));
      }
    }
  }

  private static Bytes key(int number) {
    return Bytes.of(Integer.toString(1000 + number));
  }
}
