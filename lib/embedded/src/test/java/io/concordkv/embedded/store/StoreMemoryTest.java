package io.concordkv.embedded.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.budget.ResizableEngine;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.testkit.Gen;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A store stays within its memory limit, even if its disk is slow.
final class StoreMemoryTest {
  private static final int LIMIT = 1 << 20;
  private static final int VALUE_BYTES = 1000;
  private static final int BATCH = 16;

  private final Gen gen = new Gen(1);
  private int written;
  private long peak;

  private static StoreWorld open(Options options) {
    var world = new StoreWorld(1, options.withDurability(Durability.interval(Duration.ofHours(1))));
    world.simulation.withoutFaultSites();
    assertThat(world.open(_ -> {})).isTrue();
    return world;
  }

  private void write(StoreWorld world, int bytes) {
    for (int end = written + bytes / VALUE_BYTES; written < end; ) {
      var batch = new WriteBatch();
      for (int i = 0; i < BATCH; i++) {
        var value = new byte[VALUE_BYTES];
        new SplittableRandom(gen.below(1 << 30)).nextBytes(value);
        batch.put(Bytes.of("%08d".formatted(written++)), Bytes.wrap(value));
      }
      var outcomes = new ArrayList<Outcome>();
      world.submit(batch, ValidationSet.NONE, outcomes::add);
      world.simulation.runUntil(() -> !outcomes.isEmpty(), Duration.ofMinutes(1));
      assertThat(outcomes).singleElement().isInstanceOf(Outcome.Done.class);
      peak = Math.max(peak, memory(world));
    }
  }

  private static long memory(StoreWorld world) {
    return world.store().metrics().sizes().memory();
  }

  private static long cached(StoreWorld world) {
    assertThat(world.content()).isNotEmpty();
    return ((ResizableEngine) world.store().engine()).cachedBytes();
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree"})
  void writers_wait_and_the_cache_is_small(String engine) {
    var world = open(Options.DEFAULT.withEngine(engine).withMemoryLimit(LIMIT));
    world.slowWork(Duration.ofMillis(50));
    write(world, 4 * LIMIT);
    assertThat(peak).isBetween(LIMIT / 4L, LIMIT / 2L);
    assertThat(cached(world)).isBetween(LIMIT / 8L, LIMIT * 41L / 100);
  }

  @Test
  void tables_and_levels_shrink_with_the_limit() {
    var world = open(Options.DEFAULT.withMemoryLimit(LIMIT));
    writeSmallPairs(world);
    var engine = (LsmEngine) world.store().engine();
    // The default size of level 1 would hold all of them.
    assertThat(engine.layout()).anyMatch(table -> table.startsWith("level 2"));
    engine.reclaim();
    world.runFor(Duration.ofMinutes(1));
    assertThat(engine.files()).hasSizeGreaterThan(5);
  }

  @Test
  void filters_that_exceed_the_cache_are_not_loaded_for_each_get() {
    var world = open(Options.DEFAULT.withSetting("block-cache-bytes", "160 KiB"));
    writeSmallPairs(world);
    var engine = world.store().engine();
    engine.sync();
    var absent = Bytes.of("00001-absent");
    assertThat(engine.get(absent)).isNull();
    long misses = engine.metrics().cacheMisses();
    assertThat(engine.get(absent)).isNull();
    assertThat(engine.metrics().cacheMisses()).isEqualTo(misses);
  }

  @Test
  void a_full_cache_loads_a_filter_after_many_gets() {
    var world = open(Options.DEFAULT.withSetting("block-cache-bytes", "1 MiB"));
    writeSmallPairs(world);
    write(world, 2 * LIMIT);
    var engine = world.store().engine();
    engine.sync();
    IntStream.range(0, written).forEach(i -> engine.get(Bytes.of("%08d".formatted(i))));
    long before = engine.metrics().cacheMisses() + engine.metrics().cacheHits();
    IntStream.range(0, 1000).forEach(i -> engine.get(Bytes.of("1%05d-absent".formatted(i * 49))));
    long blocks = engine.metrics().cacheMisses() + engine.metrics().cacheHits() - before;
    assertThat(blocks).isBetween(1L, 200L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree"})
  void an_idle_store_flushes_when_its_share_shrinks(String engine) {
    var shared = new SharedMemory();
    var world = new StoreWorld(1, Options.DEFAULT.withEngine(engine).withMemoryLimit(64 * LIMIT));
    world.simulation.withoutFaultSites();
    world.memory = shared;
    assertThat(world.open(_ -> {})).isTrue();
    write(world, LIMIT);
    assertThat(memory(world)).isGreaterThan(LIMIT);

    var _ = shared.join(LIMIT, LIMIT, () -> {});
    world.runFor(Duration.ofSeconds(3));
    assertThat(memory(world)).isLessThan(LIMIT / 4);
  }

  @Test
  void the_previous_engine_of_a_migration_keeps_no_cache() {
    var world = open(Options.DEFAULT);
    write(world, LIMIT);
    var previous = world.store().engine();
    previous.sync();
    world.runFor(Duration.ofSeconds(2));
    assertThat(cached(world)).isPositive();
    var reader = world.keepView();

    world
        .store()
        .migrate(
            new EngineMigration.Request(
                "bplustree", Map.of(), (_, _, _) -> {}, () -> {}, world.failures::add));
    world.runFor(Duration.ofSeconds(10));
    assertThat(world.store().engine()).isNotSameAs(previous);
    assertThat(reader.content()).hasSize(written);
    assertThat(((ResizableEngine) previous).cachedBytes()).isZero();
  }

  private static void writeSmallPairs(StoreWorld world) {
    for (int first = 0; first < 150_000; first += 1000) {
      var batch = new WriteBatch();
      for (int i = first; i < first + 1000; i++) {
        var key = Bytes.of(Long.toString(1_000_000 + i * 7919L % 150_000).substring(1));
        batch.put(key, Bytes.of(Integer.toString(i * 31)));
      }
      world.submit(batch, ValidationSet.NONE, _ -> {});
      world.runFor(Duration.ofMillis(200));
    }
  }

  @Test
  void a_replay_into_small_memtables_writes_no_table_for_each_commit() {
    var world = open(Options.DEFAULT);
    write(world, 16 * LIMIT);
    world.store().flush(() -> {});
    world.runFor(Duration.ofSeconds(1));
    world.simulation.powerCut("n");
    var small = world.with(Options.DEFAULT.withMemoryLimit(LIMIT));
    assertThat(small.open(_ -> {})).isTrue();
    assertThat(small.store().engine().files()).hasSizeBetween(50, 130);
    assertThat(small.content()).hasSize(written);
  }

  @Test
  void the_log_of_an_engine_in_memory_is_synced_at_the_limit() {
    var world = open(Options.DEFAULT.withEngine("hash").withMemoryLimit(LIMIT));
    write(world, 2 * LIMIT);
    world.simulation.powerCut("n");
    assertThat(world.open(_ -> {})).isTrue();
    assertThat(world.content()).hasSizeGreaterThan(written - LIMIT / 4 / VALUE_BYTES);
  }

  @ParameterizedTest
  @CsvSource({"lsm, memtable-bytes, block-cache-bytes", "bplustree, delta-bytes, cache-bytes"})
  void explicit_sizes_keep_their_meaning(String engine, String buffer, String cache) {
    var world =
        open(
            Options.DEFAULT
                .withEngine(engine)
                .withMemoryLimit(LIMIT)
                .withSetting(buffer, "2 MiB")
                .withSetting(cache, "8 MiB"));
    write(world, 3 * LIMIT);
    world.runFor(Duration.ofSeconds(5));
    assertThat(peak).isGreaterThanOrEqualTo(2L * LIMIT);
    assertThat(cached(world)).isGreaterThan(LIMIT);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree"})
  void old_views_count_and_make_new_memtables_smaller(String engine) {
    var world = open(Options.DEFAULT.withEngine(engine).withMemoryLimit(2 * LIMIT));
    var readers = new ArrayList<StoreWorld.Reader>();
    for (int i = 0; i < 16; i++) {
      write(world, LIMIT / 3);
      readers.add(world.keepView());
    }
    write(world, LIMIT);
    assertThat(memory(world)).isBetween(LIMIT / 2L, 4L * LIMIT);
    readers.forEach(StoreWorld.Reader::close);
    world.runFor(Duration.ofSeconds(5));
    assertThat(memory(world)).isLessThan(LIMIT / 8);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lsm", "bplustree"})
  void a_range_deletion_needs_no_memory_for_its_keys(String engine) {
    var world = open(Options.DEFAULT.withEngine(engine));
    write(world, LIMIT);
    world.store().engine().flush();
    world.runFor(Duration.ofSeconds(5));
    long before = memory(world);
    world.submit(new WriteBatch().deleteRange(KeyRange.ALL), ValidationSet.NONE, _ -> {});
    world.runFor(Duration.ofMillis(10));
    assertThat(world.content()).isEmpty();
    assertThat(memory(world) - before).isLessThan(1000);
  }
}
