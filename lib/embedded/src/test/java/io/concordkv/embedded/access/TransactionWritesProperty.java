package io.concordkv.embedded.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.bplustree.memory.MemoryTreeProvider;
import io.concordkv.storage.engine.memory.MemoryEngine;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Simulation;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A transaction's cursor returns the writes made before its creation, and no later ones.
final class TransactionWritesProperty {
  private static final int KEYS = 14;

  private final TransactionWrites writes = new TransactionWrites();
  private final Engine stored =
      MemoryEngine.empty(new Simulation(1).env("n"), MemoryTreeProvider.trees(4));

  private record Open(Cursor cursor, Iterator<Map.Entry<Bytes, Bytes>> expected) {}

  @Test
  void cursors_are_snapshots() {
    Gen.check(1000, gen -> new TransactionWritesProperty().once(gen));
  }

  private void once(Gen gen) {
    var model = new TreeMap<Bytes, Bytes>();
    for (int i = gen.below(2 * KEYS); i > 0; i--) {
      var key = key(gen.below(KEYS));
      stored.put(key, key);
      model.put(key, key);
    }
    var open = new ArrayList<Open>();
    for (int step = 0; step < 120; step++) {
      var key = key(gen.below(KEYS));
      var range =
          gen.flag() ? KeyRange.ALL : new KeyRange(key, gen.oneIn(4) ? null : key(gen.below(KEYS)));
      int choice = gen.below(30);
      if (choice < 4) {
        writes.put(key, Optional.of(key(step)));
        model.put(key, key(step));
      } else if (choice < 11) {
        writes.put(key, Optional.empty());
        model.remove(key);
      } else if (choice == 11 && !range.equals(KeyRange.ALL)) {
        writes.deleteRange(range);
        model.keySet().removeIf(range::contains);
      } else if (choice < 17 || open.isEmpty()) {
        var order = gen.oneOf(Order.values());
        var seen = new TreeMap<>(model);
        seen.keySet().removeIf(each -> !range.contains(each));
        var ordered = order == Order.ASCENDING ? seen : seen.descendingMap();
        var cursor = writes.over(stored.scan(range, order), range, order, true);
        open.add(new Open(cursor, ordered.entrySet().iterator()));
        advance(open, open.size() - 1);
      } else if (choice < 20) {
        open.remove(gen.below(open.size())).cursor.close();
      } else {
        advance(open, gen.below(open.size()));
      }
    }
    stored.write(writes.batch());
    assertThat(stored.scan(KeyRange.ALL, Order.ASCENDING).stream())
        .containsExactlyElementsOf(model.entrySet());
  }

  private static void advance(List<Open> open, int index) {
    var one = open.get(index);
    assertThat(one.cursor.next()).isEqualTo(one.expected.hasNext());
    if (one.expected.hasNext()) {
      assertThat(Map.entry(one.cursor.key(), one.cursor.value())).isEqualTo(one.expected.next());
    } else {
      open.remove(index).cursor.close();
    }
  }

  @ParameterizedTest
  @EnumSource(Order.class)
  void a_poll_does_not_pass_all_earlier_deletions(Order order) {
    int entries = 1000;
    for (int i = 0; i < entries; i++) {
      stored.put(key(i), key(i));
    }
    var calls = new int[1];
    for (int i = 0; i < entries; i++) {
      var below = stored.scan(KeyRange.ALL, order);
      InvocationHandler counter =
          (_, method, arguments) -> {
            calls[0]++;
            return method.invoke(below, arguments);
          };
      var counted =
          (Cursor)
              Proxy.newProxyInstance(
                  getClass().getClassLoader(), new Class<?>[] {Cursor.class}, counter);
      try (var cursor = writes.over(counted, KeyRange.ALL, order, true)) {
        assertThat(cursor.next()).isTrue();
        assertThat(cursor.key()).isEqualTo(key(order == Order.ASCENDING ? i : entries - 1 - i));
        writes.put(cursor.key(), Optional.empty());
      }
    }
    assertThat(calls[0]).isLessThan(30 * entries);
  }

  @Test
  void a_scan_that_is_not_repeatable_finds_new_keys_between_deletions() {
    writes.put(key(1), Optional.empty());
    writes.put(key(3), Optional.empty());
    for (int stage = 0; stage < 2; stage++) {
      var below = stored.scan(KeyRange.ALL, Order.ASCENDING);
      assertThat(writes.over(below, KeyRange.ALL, Order.ASCENDING, false).stream()).hasSize(stage);
      stored.put(key(2), key(2));
    }
  }

  private static Bytes key(int number) {
    return Bytes.of("%04d".formatted(number));
  }
}
