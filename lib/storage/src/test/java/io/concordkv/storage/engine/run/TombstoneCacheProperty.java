package io.concordkv.storage.engine.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.memtable.Memtable;
import io.concordkv.storage.engine.memtable.MemtableLayout;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// A scan that skips a range with a live key loses that key.
final class TombstoneCacheProperty {
  private static final int KEYS = 80;

  private record Frozen(long sequence, TombstoneCache.Snapshot known, TreeSet<Bytes> keys) {}

  /// Each odd key is the successor of an even one, so ranges end exactly at keys.
  private static Bytes key(int number) {
    var even = Bytes.wrap(new byte[] {(byte) (number / 2)});
    return number % 2 == 0 ? even : even.successor();
  }

  @Test
  void scans_of_old_and_new_views_find_exactly_their_keys() {
    RareCases.check(60, TombstoneCacheProperty::run);
  }

  private static void run(Gen gen, RareCases cases) {
    var cache = new TombstoneCache();
    var memtable = new Memtable(MemtableLayout.DEFAULT, 0, 0, 1 << 20);
    var keys = new TreeSet<Bytes>();
    var views = new ArrayList<Frozen>();
    long sequence = 0;
    for (int step = 0; step < 80; step++) {
      var batch = new WriteBatch();
      int first = gen.below(KEYS);
      if (gen.oneIn(3)) {
        for (int number = first; number < Math.min(KEYS, first + 30); number++) {
          batch.delete(key(number));
          keys.remove(key(number));
        }
      } else {
        batch.put(key(first), Bytes.EMPTY);
        keys.add(key(first));
      }
      cache.write(batch);
      sequence = memtable.write(batch, sequence + 1);
      views.add(new Frozen(sequence, cache.snapshot(), new TreeSet<>(keys)));

      for (var view : List.of(views.get(Math.max(0, step - gen.below(8))), views.getLast())) {
        var order = gen.oneOf(Order.ASCENDING, Order.DESCENDING);
        int from = gen.below(KEYS / 2);
        var range =
            gen.flag() ? KeyRange.ALL : new KeyRange(key(from), key(gen.between(from + 1, KEYS)));
        cases.cover("a known range, " + order, view.known.around(key(from)) != null);
        var runs = List.of(memtable.runWithTombstones(view.sequence, memtable.ranges()));
        var found = new ArrayList<Bytes>();
        try (var cursor =
            new MergeCursor(new MergingIterator(runs, order), range, order, null, view.known)) {
          while (cursor.next()) {
            found.add(cursor.key());
          }
        }
        assertThat(order == Order.ASCENDING ? found : found.reversed())
            .isEqualTo(view.keys.stream().filter(range::contains).toList());
      }
    }
  }
}
