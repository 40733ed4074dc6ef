package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Two caches in one pool. They may forget any pair, but never return another version.
final class RecentPairsProperty {
  private static final int ENTRY_BYTES = 136;

  private static KeyValue pair(int key, long revision, Bytes value) {
    // A slice, as of a frame with many entries.
    var name = Bytes.of("frame k" + key).slice(6);
    return new KeyValue(name, 1, revision, revision + 1, revision + 2, value);
  }

  private static @Nullable KeyValue cached(RecentPairs cache, KeyValue pair) {
    return cache.peek(
        new LiveEntry(
            pair.key(), 1, pair.modRevision(), 0, pair.version(), 0, pair.value().length()));
  }

  private static long weight(KeyValue pair) {
    return (long) ENTRY_BYTES + pair.key().length() + pair.value().length();
  }

  @Test
  void a_cache_has_only_current_versions_and_counts_their_bytes() {
    RareCases.check(40, RecentPairsProperty::run);
  }

  private static void run(Gen gen, RareCases cases) {
    int limit = gen.oneOf(1500, 1 << 20);
    int capacity = gen.oneOf(4, 16, 32);
    var pool = new RecentPairs.Pool(limit);
    var caches = List.of(new RecentPairs(capacity), new RecentPairs(capacity));
    caches.forEach(cache -> assertThat(cache.moveTo(pool)).isNull());
    // The pairs that each cache had after the last step.
    var models = List.of(new TreeMap<Bytes, KeyValue>(), new TreeMap<Bytes, KeyValue>());
    for (int step = 0; step < 200; step++) {
      int at = gen.below(2);
      var cache = caches.get(at);
      var model = models.get(at);
      // A commit may write a key twice in one revision.
      var pair =
          pair(
              gen.below(capacity + 6),
              step / 20,
              gen.oneIn(20) ? Bytes.wrap(new byte[4097]) : gen.bytes(9));
      var replaced = model.remove(pair.key());
      boolean evicts = false;
      switch (gen.weighted(30, 15, 5, 1)) {
        case 0 -> {
          cache.add(pair);
          evicts = pair.value().length() <= 4096;
          if (evicts) {
            model.put(pair.key(), pair);
            assertThat(limit < 1 << 20 || pair.equals(cached(cache, pair))).isTrue();
          }
        }
        case 1 -> {
          if (cache.offer(pair)) {
            model.put(pair.key(), pair);
          }
        }
        case 2 -> cache.remove(pair.key());
        default -> {
          cache.clear();
          model.clear();
        }
      }
      if (replaced != null) {
        var current = model.get(pair.key());
        boolean same = current != null && current.modRevision() == replaced.modRevision();
        assertThat(cached(cache, replaced)).isIn(null, same ? current : null);
      }
      for (int i = 0; i < 2; i++) {
        var each = caches.get(i);
        var kept = models.get(i).values();
        boolean lost = evicts && kept.removeIf(known -> cached(each, known) == null);
        cases.cover("an eviction from the other cache", lost && i != at);
        cases.cover("an eviction from a grown table", lost && kept.size() > 16);
        assertThat(kept).allMatch(known -> known.equals(cached(each, known)));
        assertThat(each.bytes())
            .isEqualTo(kept.stream().mapToLong(RecentPairsProperty::weight).sum());
      }
      assertThat(pool.bytes())
          .isEqualTo(caches.getFirst().bytes() + caches.getLast().bytes())
          .isLessThanOrEqualTo(limit);
    }
  }

  @Test
  void a_cache_without_a_pool_evicts_beyond_32_mib() {
    var cache = new RecentPairs(1024);
    // Each value retains its whole array.
    var value = Bytes.wrap(new byte[1 << 20]).slice(0, 1);
    var pairs = IntStream.range(0, 100).mapToObj(key -> pair(key, 1, value)).toList();

    pairs.forEach(cache::add);

    assertThat(pairs).filteredOn(pair -> pair.equals(cached(cache, pair))).hasSize(31);
  }
}
