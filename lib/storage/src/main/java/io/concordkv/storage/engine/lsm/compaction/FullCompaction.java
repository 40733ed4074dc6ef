package io.concordkv.storage.engine.lsm.compaction;

import io.concordkv.storage.engine.lsm.compaction.CompactionTask.Source;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.options.ValueOptions;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Moves all data to the deepest level, table by table and level by level, until no old version,
/// tombstone or unused value is left.
///
/// It has the lowest priority: it proposes a compaction only if the picker has none. Tables that
/// reach a level later are left to the picker, so it ends even under constant writes.
final class FullCompaction {
  private final ValueOptions values;
  private final int deepest;

  /// The current level. Tables with an id from `before` on are ignored there.
  private int level;

  /// Only tables with a lower id are rewritten, so the work ends despite new writes.
  private long before;

  /// @param nextFile all existing files have a lower id
  FullCompaction(ValueOptions values, Levels levels, long nextFile) {
    this.values = values;
    this.before = nextFile;
    int filled = 1;
    for (int each = 1; each < Levels.COUNT; each++) {
      filled = levels.level(each).isEmpty() ? filled : each;
    }
    this.deepest = filled;
  }

  boolean isOver() {
    return level == Levels.COUNT;
  }

  /// The next compaction; null if it has to wait for a running one, or if all is done.
  @Nullable CompactionTask next(Levels levels, RunningCompactions running, long nextFile) {
    var wasteful = wasteful(levels);
    while (!isOver()) {
      var due = levels.level(level).stream().filter(table -> isDue(table, wasteful)).toList();
      for (var table : due) {
        var task = level == 0 ? oldest(levels, due) : task(levels, table);
        if (running.admits(task) && task.inputs().stream().noneMatch(running::has)) {
          return task;
        }
      }
      if (!due.isEmpty()) {
        return null;
      }
      level++;
      before = nextFile;
    }
    return null;
  }

  /// About how many bytes of tables are left to rewrite; more than 0 until the end.
  long left(Levels levels) {
    var wasteful = wasteful(levels);
    long left = 1;
    for (int each = level; each <= deepest; each++) {
      for (var table : levels.level(each)) {
        boolean comes = each > level || table.info().id() < before;
        left += comes && isRewritten(each, table, wasteful) ? table.info().bytes() : 0;
      }
    }
    return left;
  }

  /// The value files with garbage.
  private List<Long> wasteful(Levels levels) {
    return levels.values().stream().filter(values::hasGarbage).map(ValueFileUsage::file).toList();
  }

  private boolean isDue(Table table, List<Long> wasteful) {
    return table.info().id() < before && isRewritten(level, table, wasteful);
  }

  private boolean isRewritten(int at, Table table, List<Long> wasteful) {
    var info = table.info();
    return at < deepest
        || info.tombstones() > 0
        || info.deletesRanges()
        || info.values().stream().anyMatch(use -> wasteful.contains(use.file()));
  }

  /// The tables of level 0 are ordered newest first. They are merged together, so that no older one
  /// remains above.
  private CompactionTask oldest(Levels levels, List<Table> due) {
    var sources = new ArrayList<Source>();
    due.forEach(table -> sources.add(new Source(0, List.of(table))));
    return with(levels, sources, due);
  }

  private CompactionTask task(Levels levels, Table table) {
    var sources = new ArrayList<>(List.of(new Source(level, List.of(table))));
    return level < deepest
        ? with(levels, sources, List.of(table))
        : new CompactionTask(sources, level, false);
  }

  /// Adds the overlapping tables of the next level with data.
  private CompactionTask with(Levels levels, List<Source> sources, List<Table> upper) {
    int target = level + 1;
    while (target < deepest && levels.level(target).isEmpty()) {
      target++;
    }
    var lower = levels.overlapping(target, Levels.hull(upper));
    if (!lower.isEmpty()) {
      sources.add(new Source(target, lower));
    }
    return new CompactionTask(sources, target, sources.size() == 1 && level > 0);
  }
}
