package io.concordkv.storage.engine.lsm.compaction;

import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.table.Table;

/// Finds the level for a table that is newer than all content.
public final class TablePlacement {
  private TablePlacement() {}

  /// The deepest level such that neither it nor a higher one overlaps `table`; 0 if there is none.
  ///
  /// A running compaction may fill gaps in its target level. So its entire key range counts as
  /// occupied.
  public static int deepest(Levels levels, RunningCompactions running, Table table) {
    int level = 0;
    while (level < Levels.COUNT && isFree(levels, running, level, table)) {
      level++;
    }
    return Math.max(0, level - 1);
  }

  private static boolean isFree(Levels levels, RunningCompactions running, int level, Table table) {
    return levels.overlapping(level, table.span()).isEmpty()
        && running.tasks().stream()
            .noneMatch(task -> task.target() == level && task.hull().overlaps(table.span()));
  }
}
