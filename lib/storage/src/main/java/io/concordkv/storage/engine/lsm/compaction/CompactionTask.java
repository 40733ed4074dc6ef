package io.concordkv.storage.engine.lsm.compaction;

import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;

/// The inputs and the target level of a compaction. The runs are adjacent in age.
///
/// @param sources the input runs, newest first
/// @param target the level of the output. In the key range of the inputs no other data lies between
///   the oldest input and the next deeper level
/// @param moves whether the tables of the only source change their level without being rewritten
public record CompactionTask(List<Source> sources, int target, boolean moves) {
  /// An input run.
  ///
  /// @param tables one table of level 0, or disjoint tables of a deeper level, ordered by key
  public record Source(int level, List<Table> tables) {
    public Source {
      tables = List.copyOf(tables);
    }
  }

  public CompactionTask {
    sources = List.copyOf(sources);
  }

  public List<Table> inputs() {
    return sources.stream().flatMap(source -> source.tables().stream()).toList();
  }

  long bytes() {
    return Levels.bytes(inputs());
  }

  /// The values of the inputs that move to new files: those in `wasteful` files, until they have
  /// `mostBytes`.
  List<ValueFileUsage> movedValues(
      Levels levels, Predicate<ValueFileUsage> wasteful, long mostBytes) {
    var own = new TreeMap<Long, ValueFileUsage>();
    for (var table : inputs()) {
      table.info().values().forEach(use -> own.merge(use.file(), use, ValueFileUsage::plus));
    }
    if (moves || own.isEmpty()) {
      return List.of();
    }
    var moved = new ArrayList<ValueFileUsage>();
    long left = mostBytes;
    for (var file : levels.values()) {
      var use = own.get(file.file());
      if (use != null && left > 0 && wasteful.test(file)) {
        moved.add(use);
        left -= use.bytes();
      }
    }
    return moved;
  }

  /// The level of the newest source.
  public int top() {
    return sources.getFirst().level();
  }

  /// Whether both can run at the same time: the ranges of their levels or of their keys are
  /// disjoint. So the data that a compaction finds below its target cannot grow while it runs.
  boolean isDisjoint(CompactionTask other) {
    if (top() > other.target || other.top() > target) {
      return true;
    }
    return !hull().overlaps(other.hull());
  }

  /// The smallest key range that contains all sources.
  KeyRange hull() {
    return Levels.hull(inputs());
  }
}
