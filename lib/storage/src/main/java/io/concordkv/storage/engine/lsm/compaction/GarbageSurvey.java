package io.concordkv.storage.engine.lsm.compaction;

import io.concordkv.base.CorruptionError;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import io.concordkv.storage.engine.memtable.Memtable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/// Finds the merges that free enough disk space to be worth their cost.
///
/// Garbage has two forms: pairs below tombstones ([HiddenBytes]), and unused parts of value files.
/// Merges turn the first into the second. Both are found in the files, so a restart loses nothing.
///
/// Created on the loop; one worker at a time runs its steps. The creator holds the levels.
public final class GarbageSurvey {
  private static final int MAX_FILES = 256;

  /// Values move once their garbage is this many times that below tombstones. Earlier, many moved
  /// values would be dead.
  private static final int VALUES_FIRST = 8;

  /// The garbage that justifies a merge.
  ///
  /// @param percent its least share of the input
  /// @param leastBytes its least size, for all merges together
  public record Threshold(int percent, long leastBytes) {
    boolean isMet(long garbageBytes, long inputBytes) {
      return garbageBytes > 0 && 100 * garbageBytes >= percent * inputBytes;
    }
  }

  /// @param plan the next merges; none if a flush has to come first
  /// @param bytes the garbage that this plan and later ones can free, or 0 if nothing is due
  public record Finding(ReclaimPlan plan, long bytes) {
    public static final Finding NOTHING = new Finding(ReclaimPlan.NONE, 0);
  }

  /// The estimate for a table, which later surveys reuse.
  public record Estimate(TableInfo table, long hiddenBytes) {}

  private final Levels levels;
  private final LsmOptions options;
  private final Threshold threshold;
  private final Map<Long, Estimate> estimates;
  private final ArrayDeque<Runnable> steps = new ArrayDeque<>();

  /// The estimated size of the stored data that tombstones in memtables hide.
  private long unflushedBytes;

  /// @param estimates by the id of the table. The survey updates them
  public GarbageSurvey(
      Levels levels,
      List<Memtable> memtables,
      LsmOptions options,
      Threshold threshold,
      Map<Long, Estimate> estimates) {
    this.levels = levels;
    this.options = options;
    this.threshold = threshold;
    this.estimates = estimates;
    memtables.forEach(this::add);
    var earlier = new TreeMap<>(estimates);
    estimates.clear();
    for (int level = 0; level < Levels.COUNT; level++) {
      for (var table : levels.level(level)) {
        var info = table.info();
        var known = earlier.get(info.id());
        if (known != null && known.table.equals(info)) {
          estimates.put(info.id(), known);
        } else if (info.tombstones() > 0 || info.deletesRanges()) {
          add(table, older(level, info.id()));
        }
      }
    }
  }

  private void add(Memtable memtable) {
    long tombstones = memtable.keys() - memtable.live();
    var ranges = memtable.ranges().united();
    if (tombstones > 0 || !ranges.isEmpty()) {
      // Deleted pairs of the memtable itself take memory and a part of the log.
      unflushedBytes += 4 * tombstones >= memtable.keys() ? memtable.bytes() / 2 : 0;
      var run = memtable.walk(memtable.sequence());
      steps.add(() ->
          unflushedBytes += HiddenBytes.of(run, tombstones, ranges, older(0, Long.MAX_VALUE)));
    }
  }

  private void add(Table table, List<List<Table>> older) {
    var info = table.info();
    steps.add(() -> {
      long bytes = HiddenBytes.of(table.run(false), info.tombstones(), table.ranges(), older);
      estimates.put(info.id(), new Estimate(info, bytes));
    });
  }

  /// The runs below the table `id` of `level`.
  private List<List<Table>> older(int level, long id) {
    var runs = new ArrayList<List<Table>>();
    for (var table : levels.level(0)) {
      if (level == 0 && table.info().id() < id) {
        runs.add(List.of(table));
      }
    }
    for (int deeper = level + 1; deeper < Levels.COUNT; deeper++) {
      if (!levels.level(deeper).isEmpty()) {
        runs.add(levels.level(deeper));
      }
    }
    return runs;
  }

  /// Whether the next [#step] reads nothing, and returns the result.
  public boolean isComplete() {
    return steps.isEmpty();
  }

  /// Reads one table or memtable. Empty as long as steps are left. A damaged table is quarantined,
  /// and nothing is due then.
  public Optional<Finding> step() {
    if (isComplete()) {
      return Optional.of(choose());
    }
    try {
      steps.remove().run();
      return Optional.empty();
    } catch (CorruptionError _) {
      return Optional.of(Finding.NOTHING);
    }
  }

  private Finding choose() {
    var hidden = belowTombstones();
    var values = inValueFiles();
    long bytes = hidden.bytes + values.bytes;
    return bytes < threshold.leastBytes
        ? Finding.NOTHING
        : new Finding(
            values.bytes > VALUES_FIRST * hidden.bytes ? values.plan : hidden.plan, bytes);
  }

  private Finding belowTombstones() {
    var due = new ArrayList<Long>();
    long bytes = 0;
    var top = levels.level(0);
    long flushed = top.stream().mapToLong(this::hiddenBy).sum();
    if (unflushedBytes > flushed
        && unflushedBytes >= threshold.leastBytes
        && threshold.isMet(unflushedBytes + flushed, levels.bytes(0) + levels.bytes(1))) {
      bytes += unflushedBytes + flushed;
    } else if (!top.isEmpty() && isDue(0, top.getFirst(), flushed)) {
      due.add(top.getFirst().info().id());
      bytes += flushed;
    }
    for (int level = 1; level < Levels.COUNT; level++) {
      for (var table : levels.level(level)) {
        if (isDue(level, table, hiddenBy(table))) {
          due.add(table.info().id());
          bytes += hiddenBy(table);
        }
      }
    }
    return new Finding(new ReclaimPlan(due.stream().limit(MAX_FILES).toList(), List.of()), bytes);
  }

  private boolean isDue(int level, Table table, long hiddenBytes) {
    return hiddenBytes > 0
        && threshold.isMet(hiddenBytes, ReclaimPlan.downwards(levels, level, table).bytes());
  }

  private long hiddenBy(Table table) {
    var estimate = estimates.get(table.info().id());
    return estimate == null ? 0 : estimate.hiddenBytes;
  }

  private Finding inValueFiles() {
    var wasteful =
        levels.values().stream()
            .filter(options.values()::hasGarbage)
            .filter(use -> threshold.isMet(use.fileBytes() - use.bytes(), use.fileBytes()))
            .sorted(Comparator.comparingDouble(use -> (double) use.bytes() / use.fileBytes()))
            .toList();
    long bytes = ValueFileUsage.fileBytes(wasteful) - ValueFileUsage.bytes(wasteful);
    var ids = new TreeSet<>(wasteful.stream().map(ValueFileUsage::file).toList());
    var referring =
        levels.all().stream()
            .filter(table -> table.info().files().stream().anyMatch(ids::contains));
    if (!threshold.isMet(bytes, Levels.bytes(referring.toList()))) {
      return Finding.NOTHING;
    }
    var due = new ArrayList<Long>();
    long left = ReclaimPlan.MEMTABLES * options.memtables().bytes();
    for (int i = 0; i < Math.min(wasteful.size(), MAX_FILES) && left > 0; i++) {
      due.add(wasteful.get(i).file());
      left -= wasteful.get(i).bytes();
    }
    return new Finding(new ReclaimPlan(List.of(), due), bytes);
  }
}
