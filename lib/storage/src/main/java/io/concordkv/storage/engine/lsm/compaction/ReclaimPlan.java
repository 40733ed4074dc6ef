package io.concordkv.storage.engine.lsm.compaction;

import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.table.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Merges that free disk space, for one flush point of a deterministic engine. Ids of files that
/// the engine lacks have no effect, so any plan is valid on any replica.
///
/// @param tables tables to merge with the data below them, so that their tombstones take effect
/// @param valueFiles value files whose live values move to new files, the most wasteful first
public record ReclaimPlan(List<Long> tables, List<Long> valueFiles) {
  public static final ReclaimPlan NONE = new ReclaimPlan(List.of(), List.of());

  /// The limit of the tables, and that of the values, that one plan rewrites, in memtables. One
  /// more merge may exceed it.
  static final int MEMTABLES = 8;

  public ReclaimPlan {
    tables = List.copyOf(tables);
    valueFiles = List.copyOf(valueFiles);
  }

  /// The merges in the order of their urgency. They may conflict with each other.
  List<CompactionTask> tasks(Levels levels) {
    var byFile = new TreeMap<Long, List<Levels.Placed>>();
    for (int level = Levels.BOTTOM; level >= 0; level--) {
      for (var table : levels.level(level)) {
        var placed = new Levels.Placed(level, table);
        for (long file : table.info().files()) {
          byFile.computeIfAbsent(file, _ -> new ArrayList<>()).add(placed);
        }
      }
    }
    return Stream.concat(tables.stream(), valueFiles.stream())
        .flatMap(file -> byFile.getOrDefault(file, List.of()).stream())
        .distinct()
        .map(at ->
            at.level() == 0 || tables.contains(at.table().info().id())
                ? downwards(levels, at.level(), at.table())
                : inPlace(at.level(), at.table()))
        .toList();
  }

  /// The merge of `table` into the next level that has its keys. Level 0 is merged as a whole, and
  /// into level 1.
  static CompactionTask downwards(Levels levels, int level, Table table) {
    var upper = level == 0 ? levels.level(0) : List.of(table);
    var sources = new ArrayList<CompactionTask.Source>();
    upper.forEach(each -> sources.add(new CompactionTask.Source(level, List.of(each))));
    for (int target = level + 1; target < Levels.COUNT; target++) {
      var lower = levels.overlapping(target, Levels.hull(upper));
      if (!lower.isEmpty()) {
        sources.add(new CompactionTask.Source(target, lower));
      }
      if (!lower.isEmpty() || level == 0) {
        return new CompactionTask(sources, target, false);
      }
    }
    return inPlace(level, table);
  }

  private static CompactionTask inPlace(int level, Table table) {
    return new CompactionTask(
        List.of(new CompactionTask.Source(level, List.of(table))), level, false);
  }
}
