package io.concordkv.mvcc.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.SortedKeys;
import io.concordkv.mvcc.Span;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("scaled")
final class LiveIndexProperty {
  private static final Span ALL = Span.prefix(Bytes.EMPTY);

  @Test
  void an_index_equals_a_sorted_map_with_ranks() {
    Gen.check(
        Repetitions.seeds(8, 25),
        gen -> {
          var index = new LiveIndex(gen.oneOf(4, 5, 16, 64));
          var model = new TreeMap<Bytes, LiveEntry>();
          var frozen = new ArrayList<Frozen>();
          int phases = gen.between(2, 6);
          for (int phase = 0; phase < phases; phase++) {
            boolean grow = phase % 2 == 0;
            boolean ordered = gen.flag();
            for (int i = 0; i < 4000; i++) {
              int number = ordered ? i : gen.below(8000);
              change(gen, index, model, Bytes.of("%05d".formatted(number)), grow);
              if (gen.oneIn(300)) {
                removeAll(gen, index, model);
              }
              if (gen.oneIn(300)) {
                removeSome(gen, index, model);
              }
              if (gen.oneIn(500)) {
                frozen.add(new Frozen(index.freeze(), List.copyOf(model.values())));
              }
            }
            same(gen, index.now(), model);
          }
          for (var view : frozen) {
            assertThat(view.view.entries(ALL, Long.MAX_VALUE)).isEqualTo(view.entries);
          }
          for (var key : List.copyOf(model.keySet())) {
            index.remove(key);
          }
          assertThat(index.size()).isZero();
          assertThat(index.now().entries(ALL, 1)).isEmpty();
        });
  }

  /// Such keys are starts of each other, have equal prefixes, and lack the common bytes of a page.
  @Test
  void keys_with_long_common_parts_and_extreme_bytes_keep_their_order() {
    Gen.check(
        Repetitions.seeds(8, 25),
        gen -> {
          var index = new LiveIndex(gen.oneOf(4, 5, 16, 64));
          var model = new TreeMap<Bytes, LiveEntry>();
          for (int i = 0; i < 3000; i++) {
            change(gen, index, model, similarKey(gen), i < 2000);
            var probe = similarKey(gen);
            assertThat(index.find(probe)).isEqualTo(model.get(probe));
            assertThat(index.freeze().rank(probe)).isEqualTo(model.headMap(probe).size());
          }
          assertThat(index.now().entries(ALL, Long.MAX_VALUE))
              .isEqualTo(List.copyOf(model.values()));
        });
  }

  private static Bytes similarKey(Gen gen) {
    var key = Bytes.of("/");
    for (int parts = gen.below(5); parts > 0; parts--) {
      var part = new byte[gen.oneOf(1, 1, 3, 9)];
      Arrays.fill(part, gen.oneOf((byte) 0, (byte) 127, (byte) 128, (byte) 255));
      key = key.plus(Bytes.wrap(part));
    }
    return key;
  }

  private static void removeAll(Gen gen, LiveIndex index, NavigableMap<Bytes, LiveEntry> model) {
    int from = gen.below(8000);
    int length = gen.oneOf(0, 1, 5, 100, 3000);
    var span =
        gen.oneIn(50)
            ? ALL
            : new Span(Bytes.of("%05d".formatted(from)), Bytes.of("%05d".formatted(from + length)));
    index.removeAll(span);
    model.keySet().removeIf(span::contains);
    assertThat(index.size()).isEqualTo(model.size());
  }

  private static void removeSome(Gen gen, LiveIndex index, NavigableMap<Bytes, LiveEntry> model) {
    var from = Bytes.of("%05d".formatted(gen.below(8000)));
    int every = gen.oneOf(1, 2, 50);
    int length = gen.oneOf(1, 5, 100, 3000);
    var some = new ArrayList<Bytes>();
    for (var key : model.tailMap(from).keySet()) {
      if (some.size() < length && (every == 1 || !gen.oneIn(every))) {
        some.add(key);
      }
    }
    index.removeAll(SortedKeys.of(some));
    some.forEach(model::remove);
    assertThat(index.size()).isEqualTo(model.size());
  }

  private record Frozen(LiveView view, List<LiveEntry> entries) {}

  private static void change(
      Gen gen, LiveIndex index, NavigableMap<Bytes, LiveEntry> model, Bytes key, boolean grow) {
    if (gen.below(10) < (grow ? 8 : 1)) {
      var entry =
          new LiveEntry(
              key,
              gen.below(100),
              gen.below(100),
              gen.below(100),
              gen.below(100),
              gen.anyLong(),
              gen.below(1000));
      if (gen.oneIn(2)) {
        index.put(entry);
      } else {
        assertThat(index.seek(key)).isEqualTo(model.get(key));
        index.putSought(entry);
      }
      model.put(key, entry);
    } else {
      index.remove(key);
      model.remove(key);
    }
  }

  private static void same(Gen gen, LiveView view, NavigableMap<Bytes, LiveEntry> model) {
    assertThat(view.size()).isEqualTo(model.size());
    assertThat(view.entries(ALL, Long.MAX_VALUE)).isEqualTo(List.copyOf(model.values()));
    for (int i = 0; i < 50; i++) {
      var from = Bytes.of("%05d".formatted(gen.below(8000)));
      var to = Bytes.of("%05d".formatted(gen.below(8000)));
      assertThat(view.find(from)).isEqualTo(model.get(from));
      assertThat(view.rank(from)).isEqualTo(model.headMap(from).size());
      var span = new Span(from, to);
      var part =
          span.isEmpty() ? new TreeMap<Bytes, LiveEntry>() : model.subMap(from, true, to, false);
      assertThat(view.count(span)).isEqualTo(part.size());
      var keys = view.keys(span);
      assertThat(keys.size()).isEqualTo(part.size());
      if (!part.isEmpty()) {
        int at = gen.below(part.size());
        var key = List.copyOf(part.keySet()).get(at);
        assertThat(keys.get(at)).isEqualTo(key);
        assertThat(keys.ceiling(key)).isEqualTo(at);
        assertThat(keys.ceiling(key.successor())).isEqualTo(at + 1);
      }
      assertThat(view.entries(span, 10)).isEqualTo(part.values().stream().limit(10).toList());
      int limit = gen.below(part.size() + 2);
      var first = part.values().stream().limit(limit).toList();
      assertThat(view.extent(span, limit))
          .isEqualTo(
              new PairsSize(
                  first.size(),
                  first.stream().mapToLong(entry -> entry.key().length()).sum(),
                  first.stream().mapToLong(LiveEntry::valueBytes).sum()));
    }
  }
}
