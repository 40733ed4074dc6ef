package io.concordkv.embedded.map;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Control;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.Options;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class StoredMapTest {
  @TempDir Path directory;

  static List<String> engines() {
    return Engines.installed().names();
  }

  private ConcordDb open(String engine) {
    return ConcordDb.open(
        directory,
        Options.DEFAULT
            .withEngine(engine)
            .withDurability(Durability.interval(Duration.ofHours(1))));
  }

  @ParameterizedTest
  @MethodSource("engines")
  void a_map_of_many_pages_equals_a_tree_map_after_reopening(String engine) {
    var model = new TreeMap<Long, String>();
    for (long key = -150; key < 150; key++) {
      model.put(key * 3, "value " + key);
    }
    try (var db = open(engine)) {
      StoredMap.of(db, "numbers", Codec.LONG, Codec.STRING).putAll(model);
    }
    try (var db = ConcordDb.open(directory)) {
      var map = StoredMap.of(db, "numbers", Codec.LONG, Codec.STRING);
      assertThat(List.copyOf(map.entrySet())).isEqualTo(List.copyOf(model.entrySet()));
      assertThat(map.descendingMap().subMap(200L, -99L).values().stream().toList())
          .isEqualTo(List.copyOf(model.descendingMap().subMap(200L, -99L).values()));
      assertThat(map.keySet().removeIf(key -> key % 2 == 0)).isTrue();
      assertThat(map.floorKey(0L)).isEqualTo(-3);
      assertThat(map.size()).isEqualTo(150);
    }
  }

  @Test
  void maps_have_their_documented_keys_and_do_not_touch_each_other() {
    try (var db = open("redblack")) {
      db.put(Bytes.of("plain"), Bytes.EMPTY);
      StoredMap.of(db, "ab", Codec.STRING, Codec.LONG).set("c", 1L);
      StoredMap.of(db, "a", Codec.INTEGER, Codec.DOUBLE).set(-1, -2.0);
      var cleared = StoredMap.of(db, "abc", Codec.STRING, Codec.BYTES);
      cleared.set("", Bytes.EMPTY);
      assertThat(StoredMap.names(db)).containsExactly("a", "ab", "abc");
      cleared.clear();
      assertThat(
              db.scan(KeyRange.ALL, Order.ASCENDING).stream()
                  .map(pair -> hex(pair.getKey()) + "=" + hex(pair.getValue())))
          .containsExactly(
              "706c61696e=", "ff6d61007fffffff=3fffffffffffffff", "ff6d61620063=8000000000000001");
    }
  }

  private static String hex(Bytes bytes) {
    return HexFormat.of().formatHex(bytes.toArray());
  }

  @Test
  void the_codecs_keep_values_and_their_order() {
    ascend(Codec.INTEGER, List.of(Integer.MIN_VALUE, -256, -1, 0, 1, 255, Integer.MAX_VALUE));
    ascend(Codec.LONG, List.of(Long.MIN_VALUE, -256L, -1L, 0L, 1L, 255L, Long.MAX_VALUE));
    double infinity = Double.POSITIVE_INFINITY;
    ascend(Codec.DOUBLE, List.of(-infinity, -2.5, -1.0, -0.0, 0.0, 1e-320, infinity, Double.NaN));
    ascend(Codec.STRING, List.of("", "\0", "a", "é", "北京", "\uFFFD", "😀"));
  }

  private static <T> void ascend(Codec<T> codec, List<T> values) {
    var encoded = values.stream().map(codec::encode).toList();
    assertThat(encoded).isSorted().doesNotHaveDuplicates();
    assertThat(encoded.stream().map(codec::decode).toList()).isEqualTo(values);
  }

  @Test
  void a_map_refuses_the_views_of_another_store_and_text_that_is_none(@TempDir Path second) {
    try (var db = open("redblack");
        var other = ConcordDb.open(second, Options.DEFAULT.withEngine("redblack"));
        var tx = other.begin(Isolation.SERIALIZABLE, Control.OPTIMISTIC);
        var snapshot = other.snapshot()) {
      var map = StoredMap.of(db, "m", Codec.STRING, Codec.LONG);
      map.set("k", 1L);
      assertThatThrownBy(() -> map.in(tx)).hasMessageContaining("another store");
      assertThatThrownBy(() -> map.in(snapshot)).hasMessageContaining("another store");
      assertThatThrownBy(() -> Codec.STRING.decode(Codec.LONG.encode(1L)))
          .hasMessageContaining("check the codec");
      assertThatThrownBy(() -> Codec.LONG.decode(Bytes.of("text")))
          .hasMessageContaining("use the codec that wrote them");
      assertThatThrownBy(() -> StoredMap.of(db, "m", Codec.STRING, Codec.STRING).get("k"))
          .hasMessageContaining("has LONG values");
    }
  }

  @Test
  void a_transaction_changes_several_maps_or_none() {
    try (var db = open("lsm")) {
      var stock = StoredMap.of(db, "stock", Codec.STRING, Codec.LONG);
      var orders = StoredMap.of(db, "orders", Codec.LONG, Codec.STRING);
      stock.set("apples", 10L);
      for (var control : Control.values()) {
        try (var tx = db.begin(Isolation.SERIALIZABLE, control)) {
          assertThat(stock.in(tx).merge("apples", -1L, Long::sum)).isEqualTo(9);
          orders.in(tx).set(1L, "apples");
        }
        assertThat(orders.isEmpty()).isTrue();
      }
      try (var before = db.snapshot()) {
        var ended =
            db.transact(
                Isolation.SNAPSHOT,
                tx -> {
                  orders.in(tx).set(1L, "apples");
                  stock.in(tx).clear();
                  return stock.in(tx);
                });
        assertThat(StoredMap.names(db)).containsExactly("orders");
        assertThat(stock.in(before).get("apples")).isEqualTo(10);
        assertThatThrownBy(() -> stock.in(before).put("pears", 1L))
            .isInstanceOf(UnsupportedOperationException.class);
        assertThatThrownBy(() -> ended.get("apples")).isInstanceOf(IllegalStateException.class);
      }
    }
  }

  /// The function itself plays the concurrent writer.
  @Test
  void a_merge_is_repeated_after_a_concurrent_write() {
    try (var db = open("redblack")) {
      var counts = StoredMap.of(db, "counts", Codec.STRING, Codec.LONG);
      counts.set("a", 1L);
      var seen = new ArrayList<Long>();
      var merged =
          counts.merge(
              "a",
              1L,
              (old, one) -> {
                seen.add(old);
                if (old == 1) {
                  counts.set("a", 10L);
                }
                return old + one;
              });
      assertThat(seen).containsExactly(1L, 10L);
      assertThat(merged).isEqualTo(11).isEqualTo(counts.get("a"));
    }
  }

  @Test
  void values_without_an_equals_method_can_be_replaced() {
    try (var db = open("redblack")) {
      var map = StoredMap.of(db, "arrays", Codec.LONG, Codec.of(Bytes::copyOf, Bytes::toArray));
      map.set(1L, new byte[] {1});
      assertThat(map.replace(1L, new byte[] {1}, new byte[] {2})).isTrue();
      map.replaceAll((_, old) -> new byte[] {old[0], 3});
      assertThat(map.get(1L)).containsExactly(2, 3);
    }
  }

  @Test
  @SuppressWarnings("NullAway") // the mistakes under test
  void mistakes_are_refused_without_a_write() {
    try (var db = open("redblack")) {
      var map = StoredMap.of(db, "names", Codec.STRING, Codec.STRING);
      map.set("a", "text");
      var entries = new TreeMap<>(Map.of("b", "valid", "c", "\uD83D"));
      assertThatThrownBy(() -> map.putAll(entries)).hasMessageContaining("unpaired surrogate");
      assertThatThrownBy(() -> map.headMap("b").set("b", "")).hasMessageContaining("outside");
      assertThatThrownBy(() -> map.tailMap("b", false).headMap("b", true))
          .hasMessageContaining("outside");
      assertThatThrownBy(() -> StoredMap.of(db, "names", Codec.STRING, Codec.LONG).put("a", 1L))
          .hasMessageContaining("use the codec that wrote them");
      Codec<String> broken = Codec.of(_ -> null, _ -> null);
      var other = StoredMap.of(db, "names", Codec.STRING, broken);
      assertThatThrownBy(() -> other.put("a", "")).hasMessage("the encoder returned null");
      assertThatThrownBy(() -> other.remove("a")).hasMessage("the decoder returned null");
      for (var name : List.of("", "a\0b")) {
        assertThatThrownBy(() -> StoredMap.of(db, name, Codec.STRING, Codec.STRING))
            .isInstanceOf(IllegalArgumentException.class);
      }
      assertThat(List.copyOf(map.entrySet())).containsExactly(Map.entry("a", "text"));
    }
  }
}
