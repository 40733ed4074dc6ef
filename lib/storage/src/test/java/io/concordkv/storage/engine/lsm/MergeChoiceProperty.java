package io.concordkv.storage.engine.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.block.Compression;
import io.concordkv.storage.engine.lsm.compaction.ReclaimPlan;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.manifest.Manifest;
import io.concordkv.storage.engine.lsm.manifest.ManifestEdit;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.engine.lsm.table.TableExtent;
import io.concordkv.storage.engine.lsm.table.TableWriter;
import io.concordkv.storage.engine.lsm.table.ValueFileFormat;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import io.concordkv.storage.engine.lsm.table.ValueFileWriter;
import io.concordkv.storage.engine.run.DeletedRanges;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks the order of the tables after each event, and all reads after each flush, while the
/// pickers and reclaim plans choose merges. Each memtable covers a narrow part of the keys, so that
/// a merge with too few inputs leaves overlapping tables.
final class MergeChoiceProperty {
  private static final String DIRECTORY = "engine";
  private static final int KEYS = 120;
  private static final String SIZES =
      "memtable-bytes=65536 block-bytes=128 table-bytes=400 level1-bytes=2048 level-factor=2"
          + " compression=none value-compression=none separate-values-from=24"
          + " value-file-bytes=512 block-cache-bytes=2048 ";

  @ParameterizedTest
  @Tag("scaled")
  @ValueSource(
      strings = {
        "level0-tables=4",
        "level0-tables=2 compactions=3 tombstone-density=1",
        "compaction=tiered tier-runs=2 level0-tables=3"
      })
  void merges_keep_the_levels_disjoint_and_the_content_unchanged(String settings) {
    var marks = new TreeSet<String>();
    Gen.check(
        Repetitions.of(4, 24),
        gen -> {
          var run = new Run(gen, settings);
          run.open();
          run.play(40);
          marks.addAll(run.simulation.marks());
        });
    assertThat(marks).contains("lsm/reclaiming");
  }

  @Test
  @Tag("scaled")
  void tables_of_older_releases_have_the_same_values_and_sizes_before_and_after_merges() {
    Gen.check(
        Repetitions.of(4, 24),
        gen -> {
          var run = new Run(gen, "level0-tables=4 value-live-percent=" + gen.oneOf(0, 80));
          run.writeOlderRelease();
          run.open();
          assertThat(run.olderReferences()).isPositive();
          run.compare();
          long before = run.olderReferences();
          run.play(12);
          assertThat(run.olderReferences()).isLessThan(before);
          run.mergeAll();
          assertThat(run.olderReferences()).as("references without a length").isZero();
        });
  }

  /// Such a merge writes tables without any key.
  @ParameterizedTest
  @Tag("scaled")
  @ValueSource(strings = {"level0-tables=2", "compaction=tiered tier-runs=2 level0-tables=3"})
  void range_tombstones_hide_deeper_levels_after_a_merge_that_keeps_no_key(String settings) {
    Gen.check(
        Repetitions.of(4, 24),
        gen -> {
          var run = new Run(gen, settings);
          run.open();
          run.play(20);
          run.deleteRanges(8);
        });
  }

  /// A step of a merge has 1 MiB.
  @Test
  void a_merge_of_several_steps_keeps_all_pairs() {
    var simulation = new Simulation(1).withoutFaultSites();
    var options = TinyOptions.of("level0-tables=2 separate-values-from=0 compression=none");
    var value = Bytes.wrap(new byte[32 << 10]);
    try (var engine = LsmEngine.open(simulation.env("n"), DIRECTORY, options)) {
      for (int table = 0; table < 2; table++) {
        for (int i = table; i < 80; i += 2) {
          engine.put(Run.key(i), value);
        }
        engine.flush();
        simulation.runFor(Duration.ofSeconds(1));
      }
      assertThat(engine.levels().level(0)).isEmpty();
      assertThat(IntStream.range(0, 80)).allMatch(i -> value.equals(engine.get(Run.key(i))));
    }
  }

  private static final class Run {
    private final Gen gen;
    private final Simulation simulation;
    private final LsmOptions options;
    private final boolean deterministic;
    private final TreeMap<Bytes, Bytes> model = new TreeMap<>();
    private @Nullable LsmEngine engine;
    private @Nullable Levels checked;
    private long mark;

    Run(Gen gen, String settings) {
      this.gen = gen;
      simulation = new Simulation(gen.seed()).withoutFaultSites();
      options = TinyOptions.of(SIZES + settings);
      deterministic = gen.seed() % 2 != 0;
      simulation.observe(this::checkLevels);
    }

    private LsmEngine engine() {
      return Objects.requireNonNull(engine);
    }

    void open() {
      var env = simulation.env("n");
      engine =
          deterministic
              ? LsmEngine.openDeterministic(env, DIRECTORY, options)
              : LsmEngine.open(env, DIRECTORY, options);
    }

    private static Bytes key(int number) {
      return Bytes.of("key-%03d".formatted(number));
    }

    /// Lengths lie on both sides of the limits of separation and of the head.
    private Bytes value() {
      return Bytes.of(mark + "-").plus(gen.bytes(2 * Cursor.HEAD_BYTES));
    }

    /// Writes overlapping tables whose references have no head, and whose extent is not recorded.
    void writeOlderRelease() {
      var files = simulation.env("n").files();
      files.createDirectories(DIRECTORY);
      var manifest = Manifest.open(files, DIRECTORY);
      var tables = new ArrayList<ManifestEdit.Placed>();
      long id = manifest.nextFile();
      for (int level : List.of(3, 1, 0, 0)) {
        mark++;
        var values = new ValueFileWriter(files, DIRECTORY, id++, Compression.NONE);
        var format = new TableWriter.Settings(128, 128, 10, Compression.NONE, null);
        var table = new TableWriter(files, DIRECTORY, id++, format);
        int from = gen.below(KEYS);
        var deleted = new KeyRange(key(from), key(from + 10));
        model.keySet().removeIf(deleted::contains);
        for (int i = gen.below(20); i < KEYS - 20; i += gen.between(1, 5)) {
          if (gen.oneIn(6)) {
            table.add(key(i), null);
            model.remove(key(i));
          } else {
            var value = value();
            table.refer(key(i), values.add(value));
            model.put(key(i), value);
          }
        }
        var info =
            table.finish(
                mark, DeletedRanges.of(List.of(deleted)), Map.of(values.id(), values.finish()));
        tables.add(
            new ManifestEdit.Placed(level, gen.flag() ? info.with(TableExtent.UNKNOWN) : info));
      }
      files.syncDirectory(DIRECTORY);
      manifest.append(new ManifestEdit(Manifest.MAIN_TREE, true, id, mark, List.of(), tables));
      manifest.close();
      simulation.kill("n");
    }

    long olderReferences() {
      long count = 0;
      for (var table : engine().levels().all()) {
        var run = table.run(false);
        for (run.toCeiling(Bytes.EMPTY); run.valid(); run.next()) {
          var reference = run.reference();
          count += reference != null && !reference.hasHead() ? 1 : 0;
        }
      }
      return count;
    }

    void play(int flushes) {
      for (int i = 0; i < flushes; i++) {
        write();
        if (engine().isDeterministic()) {
          engine().rotateMemtable(gen.flag() ? plan() : ReclaimPlan.NONE);
        } else {
          engine().flush();
        }
        // Without a pause, merges run beside each other and beside flushes.
        simulation.runFor(
            gen.oneIn(deterministic ? 2 : 12)
                ? Duration.ofSeconds(1)
                : Duration.ofNanos(gen.below(4_000_000)));
        compare();
      }
      restart();
    }

    void deleteRanges(int flushes) {
      for (int i = 0; i < flushes; i++) {
        int from = gen.below(KEYS);
        var range = new KeyRange(key(from), key(from + gen.between(1, KEYS / 4)));
        model.keySet().removeIf(range::contains);
        engine().write(new WriteBatch().deleteRange(range).mark(++mark));
        if (engine().isDeterministic()) {
          engine().rotateMemtable(ReclaimPlan.NONE);
        } else {
          engine().flush();
        }
        simulation.runFor(Duration.ofSeconds(1));
        compare();
      }
      restart();
    }

    private void write() {
      var batch = new WriteBatch().mark(++mark);
      int from = gen.below(KEYS - 20);
      for (int i = gen.between(1, 16); i > 0; i--) {
        int number = from + gen.below(20);
        switch (gen.weighted(12, 4, 1)) {
          case 0 -> {
            var value = value();
            batch.put(key(number), value);
            model.put(key(number), value);
          }
          case 1 -> {
            batch.delete(key(number));
            model.remove(key(number));
          }
          default -> {
            var range = new KeyRange(key(number), key(number + gen.between(1, 12)));
            batch.deleteRange(range);
            model.keySet().removeIf(range::contains);
          }
        }
      }
      engine().write(batch);
    }

    /// Names files that exist, so that each plan causes merges.
    private ReclaimPlan plan() {
      var levels = engine().levels();
      var tables = gen.flag() ? levels.level(0) : levels.all();
      return new ReclaimPlan(
          tables.stream().filter(_ -> gen.oneIn(3)).map(table -> table.info().id()).toList(),
          levels.values().stream().filter(_ -> gen.oneIn(8)).map(ValueFileUsage::file).toList());
    }

    void mergeAll() {
      engine().close();
      simulation.kill("n");
      engine = LsmEngine.open(simulation.env("n"), DIRECTORY, options);
      engine().reclaim();
      restart();
    }

    private void restart() {
      simulation.runFor(Duration.ofMinutes(1));
      assertThat(engine().durableMark()).isEqualTo(mark);
      simulation.powerCut("n");
      open();
      compare();
      var disk = simulation.disk("n");
      for (var use : engine().levels().values()) {
        var path = ValueFileFormat.path(DIRECTORY, use.file(), engine().levels().copies());
        assertThat(use.fileBytes()).isEqualTo(disk.content(path).length);
      }
    }

    @SuppressWarnings("ReferenceEquality") // each change creates a new instance
    private void checkLevels() {
      if (engine == null || engine.levels() == checked) {
        return;
      }
      var levels = engine.levels();
      checked = levels;
      for (int level = 1; level < Levels.COUNT; level++) {
        var tables = levels.level(level);
        for (int i = 1; i < tables.size(); i++) {
          if (tables.get(i - 1).span().overlaps(tables.get(i).span())) {
            throw new AssertionError("level " + level + " overlaps: " + levels.layout());
          }
        }
      }
      assertThat(levels.all()).allMatch(table -> table.info().mark() > 0);
      assertThat(levels.values()).allMatch(use -> use.bytes() <= use.fileBytes());
    }

    void compare() {
      var scanned = new TreeMap<Bytes, Bytes>();
      try (var cursor = engine().scan(KeyRange.ALL, gen.oneOf(Order.values()))) {
        while (cursor.next()) {
          int length = cursor.valueLength();
          var head = cursor.valueHead();
          var value = cursor.value();
          if (length != value.length()
              || !value.startsWith(head)
              || head.length() < Math.min(length, Cursor.HEAD_BYTES)) {
            throw new AssertionError(value + " has the length " + length + " and the head " + head);
          }
          scanned.put(cursor.key(), value);
        }
      }
      assertThat(scanned).isEqualTo(model);
      var keys = IntStream.range(0, KEYS).mapToObj(Run::key).toList();
      assertThat(keys.stream().map(engine()::get).toList())
          .isEqualTo(keys.stream().map(model::get).toList());
    }
  }
}
