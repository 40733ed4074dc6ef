package io.concordkv.embedded.map;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Isolation;
import io.concordkv.embedded.Options;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import io.concordkv.testkit.Repetitions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares loops over a map with a `TreeMap`. The data crosses both limits of a page: its number
/// of entries, which doubles from 16 to 4,096, and its size of 1 MiB.
@Tag("scaled")
final class StoredMapProperty {
  private static final int PAGE_BYTES = 1 << 20;
  private static final Bytes ZEROS = Bytes.wrap(new byte[PAGE_BYTES + 1]);

  @TempDir Path directory;

  private ConcordDb open() {
    return ConcordDb.open(
        directory,
        Options.DEFAULT
            .withEngine("redblack")
            .withDurability(Durability.interval(Duration.ofHours(1))));
  }

  @Test
  void pages_that_end_at_their_size_lose_and_repeat_no_entry() {
    try (var db = open()) {
      RareCases.check(
          Repetitions.of(12, 100),
          (gen, cases) -> {
            var model = new TreeMap<Bytes, Bytes>();
            for (int i = gen.between(3, 60); i > 0; i--) {
              model.put(gen.smallBytes(3), gen.bytes(8));
            }
            var keys = List.copyOf(model.keySet());
            for (int i = 0; i < 3; i++) {
              var key = gen.oneIn(5) ? keys.getLast() : gen.oneOf(keys);
              model.put(key, ZEROS.slice(0, PAGE_BYTES / gen.between(1, 2) + gen.between(-1, 1)));
            }
            cases.cover(
                "the first page ends at its size",
                model.size() > 16
                    && model.values().stream().limit(15).mapToInt(Bytes::length).sum()
                        >= PAGE_BYTES);
            cases.cover(
                "the last entry fills a page", model.lastEntry().getValue().length() >= PAGE_BYTES);
            compareSources(gen, db, model);
          });
    }
  }

  @Test
  void pages_that_end_at_their_count_lose_and_repeat_no_entry() {
    try (var db = open()) {
      for (int size : List.of(1, 15, 16, 17, 47, 48, 49, 112, 113, 8177)) {
        var gen = new Gen(size);
        var model = new TreeMap<Bytes, Bytes>();
        while (model.size() < size) {
          model.put(gen.smallBytes(size < 200 ? 3 : 12), gen.bytes(4));
        }
        compareSources(gen, db, model);
      }
    }
  }

  private static void compareSources(Gen gen, ConcordDb db, NavigableMap<Bytes, Bytes> model) {
    var map = StoredMap.of(db, "map", Codec.BYTES, Codec.BYTES);
    map.clear();
    map.putAll(model);
    compareViews(gen, map, model);
    var changed = new TreeMap<>(model);
    try (var snapshot = db.snapshot();
        var transaction = db.begin(Isolation.SERIALIZABLE)) {
      for (var each : List.<Map<Bytes, Bytes>>of(changed, map.in(transaction))) {
        each.entrySet().removeIf(entry -> entry.getKey().length() == 2);
        each.put(Bytes.of("added"), Bytes.EMPTY);
      }
      compareViews(gen, map.in(transaction), changed);
      transaction.commit();
      compareViews(gen, map.in(snapshot), model);
    }
    compare(map, changed);
  }

  private static void compareViews(
      Gen gen, NavigableMap<Bytes, Bytes> map, NavigableMap<Bytes, Bytes> model) {
    var keys = List.copyOf(model.keySet());
    int first = gen.below(keys.size());
    var from = keys.get(first);
    var to = keys.get(gen.between(first, keys.size() - 1));
    boolean withFrom = gen.flag();
    boolean withTo = gen.flag();
    for (var view :
        List.<UnaryOperator<NavigableMap<Bytes, Bytes>>>of(
            all -> all,
            NavigableMap::descendingMap,
            all -> all.subMap(from, withFrom, to, withTo),
            all -> all.descendingMap().subMap(to, withTo, from, withFrom))) {
      compare(view.apply(map), view.apply(model));
    }
  }

  private static void compare(Map<Bytes, Bytes> map, Map<Bytes, Bytes> model) {
    var entries = map.entrySet().stream().limit(model.size() + 1L).toList();
    var keys = List.copyOf(model.keySet());
    assertThat(entries.stream().map(Map.Entry::getKey).toList()).isEqualTo(keys);
    assertThat(map.keySet().stream().limit(model.size() + 1L).toList()).isEqualTo(keys);
    assertThat(
            entries.stream()
                .filter(each -> !each.getValue().equals(model.get(each.getKey())))
                .map(Map.Entry::getKey))
        .as("keys with a wrong value")
        .isEmpty();
    assertThat(map.size()).isEqualTo(model.size());
  }
}
