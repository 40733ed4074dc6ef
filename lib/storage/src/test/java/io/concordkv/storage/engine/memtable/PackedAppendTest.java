package io.concordkv.storage.engine.memtable;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.run.BloomFilter;
import org.junit.jupiter.api.Test;

class PackedAppendTest {
  private static final int KEYS = 10_000;

  @Test
  void ascending_keys_fill_their_leaves_also_before_a_key_of_another_table() {
    var alone = new PackedMap(PackedLeaf.MAX_KEYS);
    var followed = new PackedMap(PackedLeaf.MAX_KEYS);
    put(followed, "state");
    for (int i = 0; i < KEYS; i++) {
      put(alone, "history/%08d".formatted(i));
      put(followed, "history/%08d".formatted(i));
    }
    assertThat(followed.keys()).isEqualTo(KEYS + 1);
    assertThat(followed.bytes()).isLessThan(alone.bytes() * 102 / 100);
  }

  private static void put(PackedMap map, String text) {
    var key = Bytes.of(text);
    map.put(key, BloomFilter.hash(key), Bytes.EMPTY, 1);
  }
}
