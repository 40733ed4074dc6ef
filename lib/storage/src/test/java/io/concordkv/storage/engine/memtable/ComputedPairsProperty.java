package io.concordkv.storage.engine.memtable;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.ComputedPairs;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.run.BloomFilter;
import io.concordkv.storage.engine.run.SortedRun;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Compares a memtable that gets computed pairs with one that gets the same pairs one by one.
final class ComputedPairsProperty {
  private static final int KEYS = 60;

  @Test
  void computed_pairs_read_like_single_ones() {
    Gen.check(
        200,
        gen -> {
          var layout = new MemtableLayout(gen.oneOf(MemtableKind.values()), 4);
          var computed = new Memtable(layout, 0, 0, 1000);
          var single = new Memtable(layout, 0, 0, 1000);
          long sequence = 0;
          var ends = new ArrayList<Long>();
          for (int i = gen.between(1, 12); i > 0; i--) {
            var batch = batch(gen);
            var expanded = expanded(batch);
            long next = computed.write(batch, sequence + 1);
            assertThat(single.write(expanded, sequence + 1)).isEqualTo(next);
            assertThat(batch.bytes()).isEqualTo(expanded.bytes());
            sequence = next;
            ends.add(next);
          }
          same(gen, computed, single, gen.oneOf(ends));
          same(gen, computed, single, Long.MAX_VALUE);
        });
  }

  private static WriteBatch batch(Gen gen) {
    var batch = new WriteBatch();
    for (int i = gen.below(6); i > 0; i--) {
      switch (gen.below(5)) {
        case 0 -> batch.delete(key(gen.below(KEYS)));
        case 1 -> batch.deleteRange(new KeyRange(key(gen.below(KEYS)), key(gen.below(KEYS))));
        default -> batch.put(key(gen.below(KEYS)), gen.bytes(5));
      }
    }
    for (int i = gen.below(3); i > 0; i--) {
      var pairs = new TreeMap<Bytes, Bytes>();
      for (int j = gen.below(20); j > 0; j--) {
        pairs.put(key(gen.below(KEYS)), gen.bytes(5));
      }
      batch.putAll(computed(pairs));
    }
    return batch;
  }

  private static WriteBatch expanded(WriteBatch batch) {
    var all = new WriteBatch();
    for (var change : batch.changes()) {
      switch (change) {
        case WriteBatch.Change.Put(var key, var value) -> all.put(key, value);
        case WriteBatch.Change.Delete(var key) -> all.delete(key);
        case WriteBatch.Change.DeleteRange(var range) -> all.deleteRange(range);
      }
    }
    return all;
  }

  private static ComputedPairs computed(Map<Bytes, Bytes> pairs) {
    var all = List.copyOf(pairs.entrySet());
    return new ComputedPairs() {
      @Override
      public long size() {
        return all.size();
      }

      @Override
      public long bytes() {
        return all.stream()
            .mapToLong(pair -> pair.getKey().length() + pair.getValue().length())
            .sum();
      }

      @Override
      public Bytes key(long at) {
        return all.get((int) at).getKey();
      }

      @Override
      public Bytes value(long at) {
        return all.get((int) at).getValue();
      }
    };
  }

  private static Bytes key(int number) {
    return Bytes.of("%02d".formatted(number));
  }

  private static void same(Gen gen, Memtable computed, Memtable single, long sequence) {
    assertThat(computed.isEmpty()).isEqualTo(single.isEmpty());
    for (int i = 0; i < KEYS; i++) {
      var key = key(i);
      long hash = BloomFilter.hash(key);
      assertThat(computed.find(key, hash, sequence)).isEqualTo(single.find(key, hash, sequence));
    }
    var run = computed.run(sequence, computed.ranges());
    var expected = single.run(sequence, single.ranges());
    for (int i = 0; i < 20; i++) {
      var from = key(gen.below(KEYS));
      boolean up = gen.flag();
      if (up) {
        run.toCeiling(from);
        expected.toCeiling(from);
      } else {
        run.toLower(from);
        expected.toLower(from);
      }
      samePlace(run, expected);
      for (int steps = gen.below(KEYS); steps > 0 && expected.valid(); steps--) {
        if (gen.oneIn(20) ? !up : up) {
          run.next();
          expected.next();
        } else {
          run.previous();
          expected.previous();
        }
        samePlace(run, expected);
      }
    }
  }

  private static void samePlace(SortedRun run, SortedRun expected) {
    assertThat(run.valid()).isEqualTo(expected.valid());
    if (expected.valid()) {
      assertThat(run.key()).isEqualTo(expected.key());
      assertThat(run.value()).isEqualTo(expected.value());
      assertThat(run.deletes()).isEqualTo(expected.deletes());
    }
  }
}
