package io.concordkv.storage.engine.bplustree;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Simulation;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Compares steps and seeks within ranges with those of a tree map. The ranges end inside leaves,
/// between them and outside of all. Tested with and without a delta above the tree.
final class TreeCursorProperty {
  private static final List<BPlusTreeOptions> OPTIONS =
      List.of(TinyTrees.SMALL, TinyTrees.NO_CACHE, TinyTrees.WIDE);

  @Test
  void a_scan_agrees_with_a_tree_map() {
    Gen.check(100, gen -> new Run(gen).run());
  }

  private static final class Run {
    private final Gen gen;
    private final TreeMap<Bytes, Bytes> model = new TreeMap<>();
    private final BPlusTreeEngine engine;
    private final Bytes common;
    private final int keyLength;

    Run(Gen gen) {
      this.gen = gen;
      var env = new Simulation(gen.seed()).env("n1");
      var options = gen.oneOf(OPTIONS).withOrder(gen.oneOf(3, 7, 1000));
      engine = BPlusTreeEngine.open(env, "engine", options);
      common = Bytes.of("c".repeat(gen.oneOf(List.of(0, 3, 12))));
      keyLength = gen.oneOf(List.of(1, 3, 4, 12));
    }

    void run() {
      write(gen.oneOf(List.of(0, 1, 5, 40, 400)));
      engine.sync();
      walks();
      write(gen.between(1, 5));
      walks();
      engine.close();
    }

    private void write(int pairs) {
      var batch = new WriteBatch();
      for (int i = 0; i < pairs; i++) {
        var key = key();
        var value = gen.bytes(gen.oneIn(20) ? 300 : 10);
        batch.put(key, value);
        model.put(key, value);
      }
      engine.write(batch);
    }

    private void walks() {
      for (int i = 0; i < 30; i++) {
        var range = new KeyRange(gen.oneIn(4) ? Bytes.EMPTY : key(), gen.oneIn(4) ? null : key());
        var order = gen.flag() ? Order.ASCENDING : Order.DESCENDING;
        try (var cursor = engine.scan(range, order)) {
          walk(cursor, expected(range, order), order);
        }
      }
    }

    /// The expected pairs of the range, in scan order.
    private NavigableMap<Bytes, Bytes> expected(KeyRange range, Order order) {
      var inRange = new TreeMap<>(model);
      inRange.keySet().removeIf(key -> !range.contains(key));
      return order == Order.ASCENDING ? inRange : inRange.descendingMap();
    }

    private void walk(Cursor cursor, NavigableMap<Bytes, Bytes> expected, Order order) {
      Map.Entry<Bytes, Bytes> at = null;
      for (int step = 0; step < 60; step++) {
        var to = gen.oneIn(5) ? key() : null;
        boolean back = to != null && at != null && isBefore(to, at.getKey(), order);
        boolean there;
        if (to != null && !back) {
          there = cursor.seek(to);
          at = expected.ceilingEntry(to);
        } else {
          there = cursor.next();
          at = at == null ? expected.firstEntry() : expected.higherEntry(at.getKey());
        }
        assertThat(there).isEqualTo(at != null);
        if (at == null) {
          assertThat(cursor.next()).as("it has ended").isFalse();
          assertThat(cursor.seek(key())).as("it has ended").isFalse();
          return;
        }
        assertThat(cursor.key()).isEqualTo(at.getKey());
        assertThat(cursor.value()).isEqualTo(at.getValue());
      }
    }

    private static boolean isBefore(Bytes a, Bytes b, Order order) {
      return order == Order.ASCENDING ? a.compareTo(b) < 0 : a.compareTo(b) > 0;
    }

    private Bytes key() {
      return common.plus(gen.smallBytes(keyLength));
    }
  }
}
