package io.concordkv.storage.engine.lsm.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.lsm.block.BlockCache;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.TableExtent;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs the merges that pickers and reclaim plans choose on a model of tables without files. Merges
/// end in any order, between flushes, ingestions and the quarantine of tables. After each change,
/// the levels are disjoint, and a read finds the last write of each key.
final class CompactionPickerProperty {
  private static final BlockCache NO_CACHE = new BlockCache(0);
  private static final List<Bytes> KEYS =
      IntStream.range(100, 164).mapToObj(number -> Bytes.of("k" + number)).toList();

  @ParameterizedTest
  @Tag("scaled")
  @ValueSource(strings = {"leveled", "tiered"})
  void concurrent_merges_keep_the_last_write_of_each_key_and_avoid_quarantined_tables(
      String strategy) {
    var simulation = new Simulation(1);
    Gen.check(Repetitions.of(120, 1500), gen -> new Tree(gen, simulation, strategy).play());
  }

  private record Version(long mark, boolean deletes) {}

  private record Merge(CompactionTask task, List<Table> outputs) {}

  private static final class Tree {
    private final Gen gen;
    private final Simulation simulation;
    private final LsmOptions options;
    private final CompactionPicker picker;
    private final Map<Long, NavigableMap<Integer, Version>> contents = new HashMap<>();
    private final Version[] written = new Version[KEYS.size()];
    private final Set<Long> damaged = new TreeSet<>();
    private final List<Merge> merges = new ArrayList<>();
    private Levels levels = Levels.of(List.of());
    private long mark;

    Tree(Gen gen, Simulation simulation, String strategy) {
      this.gen = gen;
      this.simulation = simulation;
      options =
          LsmOptions.of(
              Map.of(
                  "compaction", strategy,
                  "tier-runs", "" + gen.between(2, 4),
                  "level0-tables", "" + gen.between(1, 4),
                  "level1-bytes", "1024",
                  "level-factor", "2",
                  "tombstone-density", "" + gen.below(3),
                  "compactions", "" + gen.between(1, 3)));
      picker = CompactionPicker.of(options);
    }

    void play() {
      int filledPercent = gen.oneOf(0, 10, 30, 90);
      for (int level = Levels.BOTTOM; level > 0; level--) {
        if (gen.below(100) < filledPercent) {
          change(List.of(), level, split(write(gen.oneOf(16, KEYS.size()))));
        }
      }
      int damage = gen.below(2);
      for (int step = 0; step < 50; step++) {
        switch (gen.weighted(8, 2, 12, 2, 8, 1, damage)) {
          case 0 -> change(List.of(), 0, List.of(table(write(gen.oneOf(4, 16)))));
          case 1 -> ingest();
          case 2 -> pick();
          case 3 -> reclaim();
          case 4 -> finishOne();
          case 5 -> picker.beginInterval(levels, step);
          default -> quarantine();
        }
      }
      // The merges come to an end, also if they cannot avoid a quarantined table.
      int rounds = 0;
      for (pick(); !merges.isEmpty(); pick()) {
        finishOne();
        assertThat(++rounds).as("merges after the last write").isLessThan(1000);
      }
      if (damaged.isEmpty()) {
        assertThat(levels.level(0)).hasSizeLessThan(options.compaction().level0Tables());
        assertThat(picker.debt(levels)).isZero();
        assertThat(picker.pressureBelow(levels)).isZero();
      }
    }

    /// Writes or deletes some of at most `width` successive keys.
    private NavigableMap<Integer, Version> write(int width) {
      var entries = new TreeMap<Integer, Version>();
      int from = gen.below(KEYS.size() - width + 1);
      mark++;
      for (int i = gen.between(1, width); i > 0; i--) {
        int key = from + gen.below(width);
        written[key] = new Version(mark, gen.oneIn(5));
        entries.put(key, written[key]);
      }
      return entries;
    }

    private Table table(NavigableMap<Integer, Version> entries) {
      long id = contents.size() + 1L;
      contents.put(id, entries);
      int tombstones = (int) entries.values().stream().filter(Version::deletes).count();
      var info =
          TableInfo.basic(
                  id,
                  200L * entries.size(),
                  entries.size(),
                  tombstones,
                  mark,
                  KEYS.get(entries.firstKey()),
                  KEYS.get(entries.lastKey()))
              .with(TableExtent.KEYS)
              .with(tombstones)
              .with(List.of(new ValueFileUsage(valueFile(), 1000, 10)));
      return Table.open(simulation.env("n").files(), "engine", info, NO_CACHE);
    }

    private long valueFile() {
      return 1_000_000L + gen.below(8);
    }

    private List<Table> split(NavigableMap<Integer, Version> entries) {
      var tables = new ArrayList<Table>();
      while (!entries.isEmpty()) {
        var part = new TreeMap<Integer, Version>();
        for (int i = gen.between(2, 8); i > 0 && !entries.isEmpty(); i--) {
          part.put(entries.firstKey(), entries.firstEntry().getValue());
          entries.pollFirstEntry();
        }
        tables.add(table(part));
      }
      return tables;
    }

    private NavigableMap<Integer, Version> content(Table table) {
      return Objects.requireNonNull(contents.get(table.info().id()));
    }

    private boolean isDamaged(Table table) {
      return damaged.contains(table.info().id());
    }

    private RunningCompactions running() {
      var quarantined = new ArrayList<CompactionTask>();
      for (int level = 0; level < Levels.COUNT; level++) {
        for (var table : levels.level(level)) {
          if (isDamaged(table)) {
            var source = new CompactionTask.Source(level, List.of(table));
            quarantined.add(new CompactionTask(List.of(source), level, false));
          }
        }
      }
      return new RunningCompactions(
          merges.stream().map(Merge::task).toList(),
          quarantined,
          options.compaction().maxConcurrent());
    }

    private void ingest() {
      var table = table(write(4));
      change(List.of(), TablePlacement.deepest(levels, running(), table), List.of(table));
    }

    /// Prefers the newest tables, which most merges need.
    private void quarantine() {
      var tables = levels.all();
      if (!tables.isEmpty()) {
        int among = gen.flag() ? tables.size() : Math.min(3, tables.size());
        damaged.add(tables.get(gen.below(among)).info().id());
      }
    }

    private void pick() {
      var task = picker.pick(levels, running());
      if (task != null) {
        begin(task);
      }
    }

    private void reclaim() {
      var ids = levels.all().stream().filter(_ -> gen.oneIn(6)).map(table -> table.info().id());
      for (var task : new ReclaimPlan(ids.toList(), List.of(valueFile())).tasks(levels)) {
        if (running().admits(task)) {
          begin(task);
        }
      }
    }

    /// As in [Compaction], the first source with a key wins, and the levels of the start decide
    /// about tombstones.
    private void begin(CompactionTask task) {
      var inputs = task.inputs();
      for (var other : merges) {
        if (other.task().inputs().stream().anyMatch(inputs::contains)) {
          throw failure("two merges have the same input");
        }
      }
      if (task.moves()) {
        merges.add(new Merge(task, inputs));
        return;
      }
      if (inputs.stream().anyMatch(this::isDamaged)) {
        throw failure("a merge reads a quarantined table");
      }
      var merged = new TreeMap<Integer, Version>();
      inputs.forEach(table -> content(table).forEach(merged::putIfAbsent));
      merged
          .entrySet()
          .removeIf(entry ->
              entry.getValue().deletes()
                  && !levels.mayHaveBelow(task.target(), KEYS.get(entry.getKey())));
      merges.add(new Merge(task, split(merged)));
    }

    /// A merge may also end without effect, as on a full disk.
    private void finishOne() {
      if (!merges.isEmpty()) {
        var merge = merges.remove(gen.below(merges.size()));
        if (!gen.oneIn(10)) {
          change(merge.task().inputs(), merge.task().target(), merge.outputs());
        }
      }
    }

    private void change(List<Table> removed, int level, List<Table> added) {
      levels =
          levels.with(
              removed, added.stream().map(table -> new Levels.Placed(level, table)).toList());
      var tables = levels.level(level);
      for (int i = 1; level > 0 && i < tables.size(); i++) {
        if (tables.get(i - 1).span().overlaps(tables.get(i).span())) {
          throw failure("level " + level + " overlaps");
        }
      }
      var read = new Version[KEYS.size()];
      for (var table : levels.all().reversed()) {
        content(table).forEach((key, version) -> read[key] = version);
      }
      for (int key = 0; key < read.length; key++) {
        if (visibleMark(read[key]) != visibleMark(written[key])) {
          throw failure(KEYS.get(key) + " has " + read[key] + " instead of " + written[key]);
        }
      }
    }

    private static long visibleMark(@Nullable Version version) {
      return version == null || version.deletes() ? 0 : version.mark();
    }

    private AssertionError failure(String message) {
      return new AssertionError(message + ": " + levels.layout());
    }
  }
}
