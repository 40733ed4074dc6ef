package io.concordkv.storage.engine.lsm.block;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BlockCacheTest {
  private static final int ROOM_BYTES = 1 << 20;

  /// The ids of tables can use all bits. So no bit of an id tells the engines apart.
  @Test
  void engines_never_see_blocks_of_each_other() {
    var whole = new BlockCache(ROOM_BYTES);
    var first = whole.view();
    var second = whole.view();
    long table = 1044L << 30;
    first.put(table, 0, Block.ofBytes(new byte[8]));
    assertThat(first.get(table, 0)).isNotNull();
    for (int bit = 0; bit < 63; bit++) {
      assertThat(second.get(table ^ (1L << bit), 0)).as("bit %s", bit).isNull();
      assertThat(second.get(table ^ (3L << bit), 0)).as("bit %s", bit).isNull();
      assertThat(whole.get(table ^ (1L << bit), 0)).as("bit %s", bit).isNull();
    }
  }
}
