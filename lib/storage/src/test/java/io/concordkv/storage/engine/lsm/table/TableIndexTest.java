package io.concordkv.storage.engine.lsm.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.Findings;
import io.concordkv.storage.engine.lsm.block.BlockCache;
import io.concordkv.storage.engine.lsm.block.Compression;
import io.concordkv.storage.engine.run.BloomFilter;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.SimDisk;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A single index block and a partitioned index give the same results but load different blocks.
final class TableIndexTest {
  private final Simulation simulation = new Simulation(1);
  private final SimDisk disk = simulation.disk("n1");
  private final FileSystem files = simulation.env("n1").files();
  private long tables;

  TableIndexTest() {
    files.createDirectories("d");
  }

  private TableInfo write(Map<Bytes, Bytes> pairs, int blockBytes, int indexBlockBytes) {
    var settings = new TableWriter.Settings(blockBytes, indexBlockBytes, 0, Compression.NONE, null);
    var writer = new TableWriter(files, "d", ++tables, settings);
    new TreeMap<>(pairs).forEach(writer::add);
    return writer.finish(1);
  }

  private Table open(TableInfo info, BlockCache cache) {
    return Table.open(files, "d", info, cache);
  }

  private static Map<Bytes, Bytes> numbered(int count) {
    var pairs = new TreeMap<Bytes, Bytes>();
    for (int i = 0; i < count; i++) {
      pairs.put(Bytes.of("key-%06d".formatted(2 * i)), Bytes.of("value-" + i));
    }
    return pairs;
  }

  @Test
  void a_lookup_loads_only_the_partition_that_it_needs() {
    var pairs = numbered(20_000);
    var whole = new BlockCache(1 << 30);
    var parted = new BlockCache(1 << 30);
    var one = open(write(pairs, 256, 1 << 20), whole);
    var two = open(write(pairs, 256, 1024), parted);
    var key = Bytes.of("key-020000");
    assertThat(one.get(key, BloomFilter.hash(key))).isEqualTo(pairs.get(key));
    assertThat(two.get(key, BloomFilter.hash(key))).isEqualTo(pairs.get(key));
    assertThat(whole.bytes()).isGreaterThan(20_000);
    assertThat(parted.bytes()).isLessThan(4_000);
  }

  @Test
  void long_keys_fill_a_table_by_its_index_and_a_lookup_loads_a_part_of_it() {
    var settings = new TableWriter.Settings(4096, 4096, 0, Compression.LZ4, null);
    var writer = new TableWriter(files, "d", ++tables, settings);
    var stem = "k".repeat(100_000);
    for (int i = 100; i < 200 && !writer.isFull(64 << 20); i++) {
      writer.add(Bytes.of(stem + i), Bytes.of("value"));
    }
    var info = writer.finish(1);
    var cache = new BlockCache(1 << 30);
    var key = Bytes.of(stem + 120);

    assertThat(open(info, cache).get(key, BloomFilter.hash(key))).isEqualTo(Bytes.of("value"));

    assertThat(info.entries()).isBetween(40L, 45L);
    assertThat(cache.bytes()).isLessThan(2 << 20);
  }

  /// A flush cannot start another table, and a range deletion gives it any number of keys.
  @ParameterizedTest
  @CsvSource({"3000,15000,2", "45,1000000,1"})
  void the_index_of_a_flush_stays_small_with_many_long_keys(int keys, int keyBytes, int alike) {
    var writer =
        new TableWriter(
            files, "d", ++tables, new TableWriter.Settings(4096, 4096, 0, Compression.LZ4, null));
    var filler = "x".repeat(keyBytes);
    IntFunction<Bytes> key = i -> Bytes.of((10_000 + i / alike) + filler + i % alike);
    IntStream.range(0, keys).forEach(i -> writer.add(key.apply(i), Bytes.of("v" + i)));

    var table = open(writer.finish(1), new BlockCache(1 << 20));

    assertThat(table.layout().index().stream().mapToLong(part -> part.length()).sum())
        .isLessThan(8 << 20);
    for (int i = 0; i < keys; i += 1 + keys / 50) {
      assertThat(table.get(key.apply(i), BloomFilter.hash(key.apply(i))))
          .isEqualTo(Bytes.of("v" + i));
    }
  }

  @Test
  void a_walk_over_any_index_goes_where_a_tree_map_does() {
    Gen.check(40, this::walk);
  }

  private void walk(Gen gen) {
    var pairs = new TreeMap<Bytes, Bytes>();
    for (int count = gen.between(1, 300); count > 0; count--) {
      pairs.put(key(gen), gen.bytes(20));
    }
    var info = write(pairs, gen.between(1, 300), gen.between(1, 200));
    var run = open(info, new BlockCache(gen.flag() ? 0 : 1 << 16)).run(gen.flag());
    for (int i = 0; i < 100; i++) {
      var key = key(gen);
      @Nullable Bytes expected;
      switch (gen.below(5)) {
        case 0 -> {
          run.toCeiling(key);
          expected = pairs.ceilingKey(key);
        }
        case 1 -> {
          run.toLower(key);
          expected = pairs.lowerKey(key);
        }
        case 2 -> {
          run.toLower(null);
          expected = pairs.lastKey();
        }
        case 3 -> {
          if (!run.valid()) {
            continue;
          }
          expected = pairs.higherKey(run.key());
          run.next();
        }
        default -> {
          if (!run.valid()) {
            continue;
          }
          expected = pairs.lowerKey(run.key());
          run.previous();
        }
      }
      assertThat(run.valid() ? run.key() : null).isEqualTo(expected);
      assertThat(run.valid() ? run.value() : null)
          .isEqualTo(expected == null ? null : pairs.get(expected));
    }
  }

  private static Bytes key(Gen gen) {
    return Bytes.of("%03d".formatted(gen.below(500)));
  }

  @Test
  void of_a_damaged_partition_only_its_keys_are_lost() {
    var pairs = numbered(1000);
    var info = write(pairs, 128, 512);
    var path = TableFormat.path("d", 1);
    var partitions = open(info, new BlockCache(0)).layout().index();
    assertThat(partitions).hasSizeGreaterThan(3);
    for (var partition : partitions) {
      disk.corrupt(path, partition.offset() + 3, 0x55);
      var findings = new Findings(_ -> {});
      var found = new ArrayList<Bytes>();
      var run = new RescueRun(open(info, new BlockCache(0)), findings);
      for (run.toCeiling(Bytes.EMPTY); run.valid(); run.next()) {
        assertThat(run.value()).isEqualTo(pairs.get(run.key()));
        found.add(run.key());
      }
      assertThat(findings.damages()).hasSize(1).allMatch(each -> each.contains(path));
      assertThat(findings.losses()).hasSize(1);
      var lost = findings.losses().getFirst().keys();
      assertThat(found).hasSizeGreaterThan(pairs.size() * 2 / 3);
      assertThat(pairs.keySet()).allMatch(key -> lost.contains(key) != found.contains(key));
      disk.corrupt(path, partition.offset() + 3, 0x55);
    }
  }

  @Test
  void a_check_goes_on_behind_a_damaged_partition() {
    var info = write(numbered(500), 128, 512);
    var path = TableFormat.path("d", 1);
    var layout = open(info, new BlockCache(0)).layout();
    disk.corrupt(path, layout.index().getFirst().offset(), 1);
    disk.corrupt(path, layout.blocks().getLast().offset(), 1);
    var findings = new Findings(_ -> {});
    TableVerifier.check(files, "d", info, findings);
    assertThat(findings.damages()).hasSize(2);
    assertThat(findings.damages().getFirst())
        .contains("offset " + layout.index().getFirst().offset());
    assertThat(findings.damages().getLast())
        .contains("offset " + layout.blocks().getLast().offset());
  }
}
