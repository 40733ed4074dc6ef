package io.concordkv.storage.engine.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.memtable.Memtable;
import io.concordkv.storage.engine.memtable.MemtableLayout;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Counts the entries that scans visit. `EngineContract` checks their results.
final class TombstoneCacheTest {
  private final TombstoneCache cache = new TombstoneCache();
  private final Memtable memtable = new Memtable(MemtableLayout.DEFAULT, 0, 0, 1 << 20);
  private final Memtable newer = new Memtable(MemtableLayout.DEFAULT, 0, 0, 1 << 20);
  private KeyRange range = KeyRange.ALL;
  private long sequence;
  private int visits;

  private static Bytes key(int number) {
    return Bytes.wrap(ByteBuffer.allocate(4).putInt(number + 1_000_000).array());
  }

  private void write(WriteBatch batch) {
    cache.write(batch);
    sequence = memtable.write(batch, sequence + 1);
  }

  /// Returns a reader of the first key of the current content.
  private Supplier<Bytes> view(Order order) {
    var deleting = newer.runWithTombstones(Long.MAX_VALUE, newer.ranges());
    var run = memtable.runWithTombstones(sequence, memtable.ranges());
    var counted =
        (SortedRun)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {SortedRun.class},
                (_, method, arguments) -> {
                  visits += method.getName().equals("key") ? 1 : 0;
                  return method.invoke(run, arguments);
                });
    var known = cache.snapshot();
    return () -> {
      visits = 0;
      try (var cursor =
          new MergeCursor(
              new MergingIterator(List.of(deleting, counted), order), range, order, null, known)) {
        assertThat(cursor.next()).isTrue();
        return cursor.key();
      }
    };
  }

  /// @param lag the number of writes between the creation of a view and its scan
  @ParameterizedTest
  @CsvSource({"ASCENDING,1,0", "DESCENDING,-1,0", "ASCENDING,1,5", "DESCENDING,-1,5"})
  void the_head_of_a_queue_costs_the_same_after_many_removals(Order order, int sign, int lag) {
    var views = new ArrayDeque<Supplier<Bytes>>();
    for (int i = 0; i < 2000; i++) {
      write(new WriteBatch().put(key(sign * i), Bytes.EMPTY).delete(key(sign * (i - 1))));
      views.add(view(order));
      if (views.size() > lag) {
        assertThat(views.remove().get()).isEqualTo(key(sign * (i - lag)));
        assertThat(visits).isBetween(1, 50);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"ASCENDING,1,false", "DESCENDING,-1,false", "ASCENDING,1,true", "DESCENDING,-1,true"})
  void keys_in_deleted_ranges_are_skipped_as_well(Order order, int sign, boolean inNewerRun) {
    for (int i = 0; i < 300; i++) {
      write(new WriteBatch().put(key(sign * i), Bytes.EMPTY));
      var previous = key(sign * (i - 1));
      var deletion = new WriteBatch().deleteRange(new KeyRange(previous, previous.successor()));
      sequence = (inNewerRun ? newer : memtable).write(deletion, sequence + 1);
      assertThat(view(order).get()).isEqualTo(key(sign * i));
      assertThat(visits).isBetween(1, 50);
    }
    assertThat(cache.snapshot().around(key(sign * 250))).isNotNull();
  }

  /// Outdated ranges would fill the cache, because they count more tombstones than new ones.
  @ParameterizedTest
  @CsvSource({"ASCENDING,1", "DESCENDING,-1"})
  void a_queue_keeps_one_range_when_a_compaction_has_dropped_its_tombstones(Order order, int sign) {
    range = new KeyRange(key(-1000), key(1000));
    cache.snapshot().report(key(Math.min(0, sign * 300)), key(Math.max(0, sign * 300)), 300);
    for (int i = 400; i < 500; i++) {
      write(new WriteBatch().put(key(sign * i), Bytes.EMPTY).delete(key(sign * (i - 1))));
    }
    assertThat(view(order).get()).isEqualTo(key(sign * 499));
    var known = cache.snapshot();
    assertThat(known.around(key(sign * 450))).isNotNull().isEqualTo(known.around(key(sign * 100)));
    assertThat(known.around(key(-1001))).as("outside the scan").isNull();
    assertThat(known.around(key(1000))).as("outside the scan").isNull();
  }

  @Test
  void a_caller_may_reuse_the_array_of_a_bound() {
    write(new WriteBatch().put(key(1), Bytes.EMPTY).put(key(99), Bytes.EMPTY));
    for (int i = 10; i < 50; i++) {
      write(new WriteBatch().delete(key(i)));
    }
    var from = key(5).toArray();
    range = new KeyRange(Bytes.wrap(from), null);
    assertThat(view(Order.ASCENDING).get()).isEqualTo(key(99));
    from[0] = -1;
    assertThat(cache.snapshot().around(key(5))).isNotNull();
  }

  @Test
  void an_old_view_passes_its_tombstones_once() {
    for (int i = 0; i < 500; i++) {
      write(new WriteBatch().put(key(i), Bytes.EMPTY).delete(key(i - 1)));
    }
    var old = view(Order.ASCENDING);
    write(new WriteBatch().put(key(7), Bytes.EMPTY));
    assertThat(List.of(old.get(), old.get())).containsOnly(key(499));
    assertThat(visits).isEqualTo(2);
    assertThat(view(Order.ASCENDING).get()).isEqualTo(key(7));
  }

  @Test
  void a_full_cache_forgets_the_ranges_with_the_fewest_tombstones() {
    var small = TombstoneCache.ofReplica();
    for (int i = 0; i < 1000; i++) {
      small.snapshot().report(key(2 * i), key(2 * i + 1), i == 0 ? 5000 : i);
      cache.snapshot().report(key(2 * i), key(2 * i + 1), 1);
    }
    assertThat(cache.snapshot().around(key(0))).as("a store has room for all").isNotNull();
    var known = small.snapshot();
    assertThat(known.around(key(0))).isNotNull();
    assertThat(known.around(key(1000))).isNull();
    assertThat(known.around(key(1998))).isNotNull();
  }
}
