package io.concordkv.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.InvariantError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// The contract of all engines. Each engine runs it with settings that trigger all of its
/// background work.
public abstract class EngineContract extends RangeDeletionContract {
  @Test
  void a_new_engine_is_empty() {
    assertThat(engine.get(key("a"))).isNull();
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).isEmpty();
    assertThat(pairs(engine, KeyRange.ALL, Order.DESCENDING)).isEmpty();
    assertThat(engine.mark()).isZero();
    assertThat(engine.durableMark()).isZero();
    assertThat(engine.count()).isZero();
    assertThat(engine.stalled()).isFalse();
  }

  @Test
  void a_put_value_is_returned() {
    put("a", "1");
    put("b", "2");
    assertThat(engine.get(key("a"))).isEqualTo(key("1"));
    assertThat(engine.get(key("b"))).isEqualTo(key("2"));
    assertThat(engine.get(key("c"))).isNull();
    put("a", "3");
    assertThat(engine.get(key("a"))).isEqualTo(key("3"));
  }

  @Test
  void empty_keys_and_empty_values_are_like_any_other() {
    engine.write(new WriteBatch().put(Bytes.EMPTY, key("nothing")).put(key("e"), Bytes.EMPTY));
    assertThat(engine.get(Bytes.EMPTY)).isEqualTo(key("nothing"));
    assertThat(engine.get(key("e"))).isEqualTo(Bytes.EMPTY);
    flushed();
    assertThat(engine.get(Bytes.EMPTY)).isEqualTo(key("nothing"));
    assertThat(engine.get(key("e"))).isEqualTo(Bytes.EMPTY);
    assertThat(pairs(engine, KeyRange.ALL, Order.DESCENDING)).containsExactly("e=", "=nothing");
  }

  @Test
  void the_last_change_of_a_key_in_a_batch_wins() {
    engine.write(
        new WriteBatch()
            .put(key("a"), key("1"))
            .put(key("a"), key("2"))
            .put(key("b"), key("1"))
            .delete(key("b"))
            .delete(key("c"))
            .put(key("c"), key("3")));
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).containsExactly("a=2", "c=3");
    flushed();
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).containsExactly("a=2", "c=3");
  }

  @Test
  void a_deleted_key_is_gone_from_memory_and_files() {
    put("a", "1");
    put("b", "1");
    flushed();
    engine.write(new WriteBatch().delete(key("a")).delete(key("never")));
    assertThat(engine.get(key("a"))).isNull();
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).containsExactly("b=1");
    flushed();
    assertThat(engine.get(key("a"))).isNull();
    put("a", "again");
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).containsExactly("a=again", "b=1");
  }

  @Test
  void keys_are_ordered_as_unsigned_bytes() {
    for (int b : new int[] {0x80, 0x00, 0xFF, 0x7F, 0x01}) {
      engine.write(new WriteBatch().put(Bytes.wrap(new byte[] {(byte) b}), Bytes.EMPTY));
      flushed();
    }
    var seen = new ArrayList<Integer>();
    try (var cursor = engine.scan(KeyRange.ALL, Order.ASCENDING)) {
      while (cursor.next()) {
        seen.add(cursor.key().at(0) & 0xFF);
      }
    }
    assertThat(seen).containsExactly(0x00, 0x01, 0x7F, 0x80, 0xFF);
  }

  @Test
  void a_range_has_its_start_but_not_its_end() {
    fill("a", "b", "c", "d", "e");
    var middle = new KeyRange(key("b"), key("d"));
    assertThat(pairs(engine, middle, Order.ASCENDING)).containsExactly("b=b", "c=c");
    assertThat(pairs(engine, middle, Order.DESCENDING)).containsExactly("c=c", "b=b");
    var rest = new KeyRange(key("bb"), null);
    assertThat(pairs(engine, rest, Order.ASCENDING)).containsExactly("c=c", "d=d", "e=e");
    assertThat(pairs(engine, rest, Order.DESCENDING)).containsExactly("e=e", "d=d", "c=c");
    var none = new KeyRange(key("d"), key("b"));
    assertThat(pairs(engine, none, Order.ASCENDING)).isEmpty();
    assertThat(pairs(engine, none, Order.DESCENDING)).isEmpty();
    assertThat(pairs(engine, KeyRange.prefix(key("c")), Order.DESCENDING)).containsExactly("c=c");
  }

  @Test
  void a_cursor_seeks_forward_in_its_order() {
    fill("a", "c", "e", "g", "i");
    engine.write(new WriteBatch().delete(key("e")));
    try (var cursor = engine.scan(new KeyRange(key("b"), key("h")), Order.ASCENDING)) {
      assertThat(cursor.seek(key("a"))).isTrue();
      assertThat(cursor.key()).isEqualTo(key("c"));
      assertThat(cursor.seek(key("c"))).isTrue();
      assertThat(cursor.key()).isEqualTo(key("c"));
      assertThat(cursor.seek(key("d"))).isTrue();
      assertThat(cursor.key()).isEqualTo(key("g"));
      assertThat(cursor.value()).isEqualTo(key("g"));
      assertThat(cursor.seek(key("gg"))).isFalse();
      assertThat(cursor.seek(key("z"))).isFalse();
      assertThat(cursor.next()).isFalse();
    }
    try (var cursor = engine.scan(new KeyRange(key("b"), key("h")), Order.DESCENDING)) {
      assertThat(cursor.seek(key("z"))).isTrue();
      assertThat(cursor.key()).isEqualTo(key("g"));
      assertThat(cursor.seek(key("f"))).isTrue();
      assertThat(cursor.key()).isEqualTo(key("c"));
      assertThat(cursor.seek(key("c"))).isTrue();
      assertThat(cursor.key()).isEqualTo(key("c"));
      assertThat(cursor.next()).isFalse();
    }
    try (var cursor = engine.scan(KeyRange.ALL, Order.DESCENDING)) {
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.seek(key("c"))).isTrue();
      assertThat(cursor.key()).isEqualTo(key("c"));
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.key()).isEqualTo(key("a"));
    }
  }

  @Test
  void a_cursor_refuses_to_go_back() {
    fill("a", "b", "c");
    try (var cursor = engine.scan(KeyRange.ALL, Order.ASCENDING)) {
      assertThat(cursor.seek(key("b"))).isTrue();
      assertThatThrownBy(() -> cursor.seek(key("a"))).isInstanceOf(InvariantError.class);
    }
    try (var cursor = engine.scan(KeyRange.ALL, Order.DESCENDING)) {
      assertThat(cursor.seek(key("b"))).isTrue();
      assertThatThrownBy(() -> cursor.seek(key("c"))).isInstanceOf(InvariantError.class);
    }
  }

  @Test
  void a_view_keeps_its_content() {
    fill("a", "b", "c");
    try (var view = engine.view()) {
      engine.write(
          new WriteBatch().delete(key("a")).put(key("b"), key("2")).put(key("d"), key("d")));
      assertThat(pairs(view, KeyRange.ALL, Order.ASCENDING)).containsExactly("a=a", "b=b", "c=c");
      flushed();
      for (int i = 0; i < 300; i++) {
        put("k" + i % 17, "value-" + i);
      }
      flushed();
      assertThat(pairs(view, KeyRange.ALL, Order.ASCENDING)).containsExactly("a=a", "b=b", "c=c");
      assertThat(pairs(view, KeyRange.ALL, Order.DESCENDING)).containsExactly("c=c", "b=b", "a=a");
      assertThat(view.get(key("a"))).isEqualTo(key("a"));
      assertThat(view.get(key("b"))).isEqualTo(key("b"));
      assertThat(view.get(key("d"))).isNull();
    }
    assertThat(engine.get(key("a"))).isNull();
    assertThat(engine.get(key("b"))).isEqualTo(key("2"));
  }

  @Test
  void views_of_different_times_coexist() {
    var views = new ArrayList<View>();
    for (int i = 0; i < 40; i++) {
      put("key", "value-" + i);
      put("only-" + i, "x");
      views.add(engine.view());
      engine.write(new WriteBatch().delete(key("only-" + i)));
      if (i % 7 == 0) {
        flushed();
      }
    }
    for (int i = 0; i < views.size(); i += 2) {
      views.get(i).close();
    }
    put("key", "last");
    for (int i = 1; i < views.size(); i += 2) {
      assertThat(pairs(views.get(i), KeyRange.ALL, Order.ASCENDING))
          .containsExactly("key=value-" + i, "only-" + i + "=x");
      views.get(i).close();
    }
    put("key", "the very last");
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).containsExactly("key=the very last");
  }

  @Test
  void a_scan_keeps_the_content_of_its_start() {
    fill("a", "b", "c");
    try (var cursor = engine.scan(KeyRange.ALL, Order.ASCENDING)) {
      assertThat(cursor.next()).isTrue();
      engine.write(new WriteBatch().delete(key("b")).put(key("bb"), key("new")));
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.key()).isEqualTo(key("b"));
      assertThat(cursor.next()).isTrue();
      assertThat(cursor.key()).isEqualTo(key("c"));
      assertThat(cursor.next()).isFalse();
    }
  }

  @Test
  void marks_follow_the_batches() {
    engine.write(new WriteBatch().put(key("a"), key("1")).mark(7));
    assertThat(engine.mark()).isEqualTo(7);
    put("b", "1");
    assertThat(engine.mark()).as("a batch without a mark").isEqualTo(7);
    engine.write(new WriteBatch().mark(9));
    assertThat(engine.mark()).isEqualTo(9);
    flushed();
    assertThat(engine.durableMark()).isEqualTo(9);
    engine.write(new WriteBatch().put(key("c"), key("1")).mark(12));
    assertThat(engine.durableMark()).isBetween(9L, 12L);
    engine.sync();
    assertThat(engine.durableMark()).isEqualTo(12);
  }

  @Test
  void overlapping_flushes_complete() {
    for (int i = 1; i <= 200; i++) {
      engine.write(new WriteBatch().put(key("k" + i % 23), key("v" + i)).mark(i));
      engine.flush();
      if (i % 50 == 0) {
        engine.sync();
        assertThat(engine.durableMark()).isEqualTo(i);
      }
    }
    settle();
    assertThat(engine.durableMark()).isEqualTo(200);
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).hasSize(23).contains("k16=v200");
  }

  @Test
  void a_replacement_replaces_all_pairs() {
    fill("a", "b", "c");
    flushed();
    put("d", "in memory");
    engine.write(new WriteBatch().mark(50));
    var view = engine.view();
    var replacement = engine.replacement();
    replacement.add(key("b"), key("new"));
    replacement.add(key("x"), key("new"));
    replacement.seal();
    assertThat(engine.get(key("x"))).isNull();
    replace(replacement, 20);
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).containsExactly("b=new", "x=new");
    assertThat(engine.mark()).isEqualTo(20);
    assertThat(engine.durableMark()).isEqualTo(20);
    assertThat(pairs(view, KeyRange.ALL, Order.ASCENDING))
        .containsExactly("a=a", "b=b", "c=c", "d=in memory");
    view.close();
    put("b", "newer");
    engine.write(new WriteBatch().delete(key("x")).mark(21));
    flushed();
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).containsExactly("b=newer");
    assertThat(engine.durableMark()).isEqualTo(21);
  }

  /// Engines may remember the runs of tombstones that scans have passed.
  @Test
  void scans_of_old_and_new_views_find_the_keys_between_many_tombstones() {
    var random = new SplittableRandom(1);
    var model = new TreeSet<Bytes>();
    var views = new ArrayList<Map.Entry<View, List<Bytes>>>();
    for (int round = 0; round < 400; round++) {
      var batch = new WriteBatch();
      if (random.nextBoolean()) {
        var key = key("k" + random.nextInt(100, 250));
        batch.put(key, Bytes.EMPTY);
        model.add(key);
      } else if (random.nextBoolean()) {
        for (int i = random.nextInt(100, 250), end = i + 40; i < end; i += 2) {
          var deleted = new KeyRange(key("k" + i), key("k" + (i + 1) + "x"));
          batch.put(deleted.from(), Bytes.EMPTY).deleteRange(deleted);
          model.removeIf(deleted::contains);
        }
      } else {
        for (int i = random.nextInt(80, 250), end = i + 30; i < end; i++) {
          batch.delete(key("k" + i));
          model.remove(key("k" + i));
        }
      }
      engine.write(batch);
      views.add(Map.entry(engine.view(), List.copyOf(model)));
      var view = views.get(random.nextInt(views.size()));
      var range =
          new KeyRange(key("k" + random.nextInt(100, 180)), key("k" + random.nextInt(170, 260)));
      var expected =
          view.getValue().stream().filter(range::contains).map(key -> key.toUtf8() + "=").toList();
      boolean ascending = random.nextBoolean();
      assertThat(pairs(view.getKey(), range, ascending ? Order.ASCENDING : Order.DESCENDING))
          .isEqualTo(ascending ? expected : expected.reversed());
      if (views.size() > 6) {
        views.removeFirst().getKey().close();
      }
      if (round % 50 == 49) {
        flushed();
      }
    }
    views.forEach(view -> view.getKey().close());
  }

  /// Checks that scans find `k150`, which `arrival` creates between tombstones that they have
  /// passed.
  protected final void findsKeyBetweenTombstones(Runnable arrival) {
    var batch = new WriteBatch().mark(1);
    IntStream.range(100, 200).forEach(i -> batch.delete(key("k" + i)));
    engine.write(batch);
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).isEmpty();
    arrival.run();
    engine.write(new WriteBatch().delete(key("k120")));
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).containsExactly("k150=");
  }

  @Test
  void a_replacement_brings_keys_where_scans_have_passed_tombstones() {
    findsKeyBetweenTombstones(() -> {
      var replacement = engine.replacement();
      replacement.add(key("k150"), Bytes.EMPTY);
      replacement.seal();
      replace(replacement, 5);
    });
  }

  @Test
  void computed_pairs_bring_keys_where_scans_have_passed_tombstones() {
    record OnePair(long size, long bytes) implements ComputedPairs {
      @Override
      public Bytes key(long at) {
        return Bytes.of("k150");
      }

      @Override
      public Bytes value(long at) {
        return Bytes.EMPTY;
      }
    }
    findsKeyBetweenTombstones(() -> engine.write(new WriteBatch().putAll(new OnePair(1, 4))));
  }

  @Test
  void an_empty_replacement_empties_the_engine() {
    fill("a", "b");
    var replacement = engine.replacement();
    replacement.seal();
    replace(replacement, 5);
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).isEmpty();
    assertThat(engine.durableMark()).isEqualTo(5);
  }

  @Test
  void an_abandoned_replacement_changes_nothing() {
    fill("a", "b");
    var open = engine.replacement();
    open.add(key("z"), key("z"));
    open.abandon();
    var sealed = engine.replacement();
    sealed.add(key("y"), key("y"));
    sealed.seal();
    sealed.abandon();
    settle();
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).containsExactly("a=a", "b=b");
  }

  @Test
  void a_replacement_may_be_large() {
    fill("a");
    var replacement = engine.replacement();
    for (int i = 0; i < 2000; i++) {
      replacement.add(key("key-%05d".formatted(i)), key("value-" + i));
    }
    replacement.seal();
    replace(replacement, 1);
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING))
        .hasSize(2000)
        .contains("key-01234=value-1234");
    assertThat(engine.count()).isEqualTo(2000);
  }

  @Test
  void keys_of_a_replacement_ascend() {
    var replacement = engine.replacement();
    replacement.add(key("b"), key("1"));
    assertThatThrownBy(() -> replacement.add(key("b"), key("2")))
        .isInstanceOf(InvariantError.class);
    replacement.abandon();
  }

  @Test
  void large_values_are_unchanged() {
    var large = new byte[100_000];
    for (int i = 0; i < large.length; i++) {
      large[i] = (byte) ((i * 31) >>> 3);
    }
    engine.write(new WriteBatch().put(key("large"), Bytes.copyOf(large)).put(key("s"), key("s")));
    flushed();
    assertThat(engine.get(key("large"))).isEqualTo(Bytes.wrap(large));
    assertThat(engine.get(key("s"))).isEqualTo(key("s"));
  }

  @Test
  void sizes_grow_with_the_content() {
    long before = engine.sizes().memory() + engine.sizes().disk();
    for (int i = 0; i < 100; i++) {
      put("key-" + i, "value");
    }
    assertThat(engine.sizes().memory() + engine.sizes().disk()).isGreaterThan(before + 1000);
    assertThat(engine.count()).isEqualTo(100);
  }

  @Test
  void an_update_receives_the_old_value() {
    UnaryOperator<@Nullable Bytes> oneMore = before -> key(before == null ? "1" : before + "1");
    assertThat(engine.update(key("a"), oneMore)).isEqualTo(key("1"));
    assertThat(engine.update(key("a"), oneMore)).isEqualTo(key("11"));
    assertThat(engine.get(key("a"))).isEqualTo(key("11"));
    assertThat(engine.update(key("a"), _ -> null)).isNull();
    assertThat(engine.update(key("never"), _ -> null)).isNull();
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).isEmpty();
  }

  @Test
  void several_values_are_read_at_once() {
    fill("a", "b", "c");
    assertThat(engine.getAll(List.of(key("c"), key("never"), key("a"), key("c"))))
        .containsExactly(key("c"), null, key("a"), key("c"));
  }

  @Test
  void a_range_is_counted() {
    fill("a", "b", "ba", "bb", "c");
    engine.delete(key("ba"));
    assertThat(engine.count(KeyRange.ALL)).isEqualTo(4);
    assertThat(engine.count(KeyRange.prefix(key("b")))).isEqualTo(2);
    assertThat(engine.count(new KeyRange(key("bb"), null))).isEqualTo(2);
    assertThat(engine.count(new KeyRange(key("c"), key("a")))).isZero();
  }

  @Test
  void reclaiming_changes_no_content() {
    for (int i = 0; i < 300; i++) {
      put("key-" + i % 50, "value-" + i);
    }
    for (int i = 10; i < 50; i++) {
      engine.delete(key("key-" + i));
    }
    var view = engine.view();
    var before = pairs(engine, KeyRange.ALL, Order.ASCENDING);
    engine.reclaim();
    settle();
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).isEqualTo(before).hasSize(10);
    assertThat(pairs(view, KeyRange.ALL, Order.ASCENDING)).isEqualTo(before);
    view.close();
    engine.reclaim();
    settle();
    assertThat(pairs(engine, KeyRange.ALL, Order.ASCENDING)).isEqualTo(before);
  }

  @Test
  void metrics_describe_the_content() {
    fill("a", "b", "c");
    var metrics = engine.metrics();
    assertThat(metrics.count()).isEqualTo(3);
    assertThat(metrics.sizes()).isEqualTo(engine.sizes());
    assertThat(metrics.operations()).isEmpty();
  }

  @Test
  void a_checkpoint_is_opened_like_the_engine_itself() {
    for (int i = 1; i <= 300; i++) {
      engine.write(new WriteBatch().put(key("key-" + i % 100), key("value-" + i)).mark(i));
    }
    var expected = pairs(engine, KeyRange.ALL, Order.ASCENDING);
    var done = new boolean[1];
    engine.checkpoint("copy", () -> done[0] = true);
    settle();
    assertThat(done[0]).isTrue();
    put("key-1", "later");
    try (var copy = open("copy")) {
      assertThat(pairs(copy, KeyRange.ALL, Order.ASCENDING)).isEqualTo(expected);
      assertThat(copy.mark()).isEqualTo(300);
      assertThat(copy.durableMark()).isEqualTo(300);
      copy.put(key("key-1"), key("other"));
    }
    settle();
    assertThat(engine.get(key("key-1"))).isEqualTo(key("later"));
  }

  private void replace(Replacement replacement, long mark) {
    var done = new boolean[1];
    engine.replaceWith(replacement, mark, () -> done[0] = true);
    settle();
    assertThat(done[0]).isTrue();
  }
}
