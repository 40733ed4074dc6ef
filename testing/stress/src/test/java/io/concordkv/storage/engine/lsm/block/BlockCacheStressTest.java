package io.concordkv.storage.engine.lsm.block;

import static io.concordkv.stress.Stress.shared;
import static io.concordkv.stress.Stress.together;

import io.concordkv.base.Check;
import io.concordkv.stress.Stress;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class BlockCacheStressTest {
  private static final int PLACES = 3;

  @Test
  void the_cache_returns_correct_blocks_within_its_limit() {
    Stress.modelCheck(() -> {
      var blocks = new Block[PLACES];
      for (int i = 0; i < PLACES; i++) {
        blocks[i] = Block.ofBytes(new byte[] {(byte) i});
      }
      // One block for each part of the cache.
      long room = 8L * blocks[0].charge();
      var cache = shared(new BlockCache(room));
      var links = shared(new BlockLinks(PLACES));
      together(() -> use(cache, links, blocks, 0, 1), () -> use(cache, links, blocks, 0, 2));
      Check.that(cache.bytes() <= room, "the cache stays within its limit");
      Check.that(cache.hits() + cache.misses() == 4, "every lookup is counted");
      for (int place = 0; place < PLACES; place++) {
        var led = links.get(place);
        Check.that(led == null || led == cache.get(1, place), "no link leads to a removed block");
      }
    });
  }

  private static void use(
      BlockCache cache, BlockLinks links, Block[] blocks, int first, int second) {
    cache.put(1, first, blocks[first]);
    for (int place : new int[] {second, first}) {
      var found = cache.get(1, place);
      Check.that(found == null || found == blocks[place], "a block is found at its own place");
      cache.put(1, place, blocks[place]);
      cache.lead(links, place, 1, place);
      var led = links.get(place);
      Check.that(led == null || led == blocks[place], "a link leads to its own block");
    }
  }
}
