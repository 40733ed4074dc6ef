package io.concordkv.storage.engine.lsm.block;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.testkit.Gen;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Real threads read and write more blocks than the cache can hold, also through links. Each block
/// contains its table id and position, so a wrong block is detected.
@Tag("scaled")
final class BlockCacheThreadsTest {
  private static final int THREADS = 4;
  private static final int TURNS = 60_000;
  private static final int TABLES = 3;
  private static final int PLACES = 200;
  private static final int BLOCK_BYTES = 64;
  private static final long ROOM_BYTES = 8 * 1500;

  @Test
  void the_cache_returns_the_stored_blocks_within_its_limit() throws Exception {
    var cache = new BlockCache(ROOM_BYTES);
    var links = List.of(new BlockLinks(TABLES * PLACES), new BlockLinks(TABLES * PLACES));
    try (var pool = Executors.newFixedThreadPool(THREADS)) {
      var turns = new ArrayList<Future<Long>>();
      for (int thread = 0; thread < THREADS; thread++) {
        var gen = new Gen(thread + 1L);
        turns.add(pool.submit(() -> turns(cache, links, gen)));
      }
      long found = 0;
      for (var turn : turns) {
        found += turn.get();
      }
      assertThat(found).isPositive().isEqualTo(cache.hits());
      assertThat(cache.hits() + cache.misses()).isEqualTo((long) THREADS * TURNS);
      assertThat(cache.bytes()).isPositive().isLessThanOrEqualTo(ROOM_BYTES);
      assertThat(found(cache, links)).isEqualTo(cache.bytes());
    }
  }

  /// The size of all cached blocks. Each link leads to the right block, and no block has two links.
  private static long found(BlockCache cache, List<BlockLinks> links) {
    long bytes = 0;
    for (long table = 0; table < TABLES; table++) {
      for (int place = 0; place < PLACES; place++) {
        var block = cache.get(table, 1000L * place);
        bytes += block == null ? 0 : block.charge();
        int ways = 0;
        for (var each : links) {
          var led = each.get(at(table, place));
          assertThat(led).isIn(null, block);
          ways += led == null ? 0 : 1;
        }
        assertThat(ways).isLessThan(2);
      }
    }
    return bytes;
  }

  private static int at(long table, int place) {
    return (int) table * PLACES + place;
  }

  /// The number of hits.
  private static long turns(BlockCache cache, List<BlockLinks> links, Gen gen) {
    long found = 0;
    for (int i = 0; i < TURNS; i++) {
      long table = gen.below(TABLES);
      int place = gen.below(PLACES);
      long offset = 1000L * place;
      var way = gen.oneOf(links);
      if (gen.oneIn(3)) {
        cache.lead(way, at(table, place), table, offset);
      }
      var led = way.get(at(table, place));
      if (led != null) {
        checkPlace(led, table, offset);
      }
      var block = cache.get(table, offset);
      if (block == null) {
        var data = ByteBuffer.allocate(BLOCK_BYTES).putLong(table).putLong(offset).array();
        cache.put(table, offset, Block.ofBytes(data));
        continue;
      }
      found++;
      checkPlace(block, table, offset);
      if (cache.bytes() > ROOM_BYTES) {
        throw new AssertionError(cache.bytes() + " bytes are in the cache");
      }
    }
    return found;
  }

  private static void checkPlace(Block block, long table, long offset) {
    var data = ByteBuffer.wrap(block.data);
    if (data.getLong() != table || data.getLong() != offset) {
      throw new AssertionError("a block of another place is at " + table + "/" + offset);
    }
  }
}
