package io.concordkv.storage.engine.lsm.compaction;

import io.concordkv.storage.engine.lsm.table.Table;
import java.util.List;
import java.util.stream.Stream;

/// The running compactions and the quarantined tables, which limit the next choice. A quarantined
/// table acts like a compaction that never ends: no other compaction may use it or move data past
/// it.
///
/// @param quarantined a task for each quarantined table, which stays in its level
/// @param most the limit for compactions that do not start at level 0. One of level 0 may come on
///   top, since its tables slow down reads and soon stop writers
public record RunningCompactions(
    List<CompactionTask> tasks, List<CompactionTask> quarantined, int most) {
  public RunningCompactions {
    tasks = List.copyOf(tasks);
    quarantined = List.copyOf(quarantined);
  }

  boolean has(Table table) {
    return Stream.concat(tasks.stream(), quarantined.stream())
        .anyMatch(
            task -> task.sources().stream().anyMatch(source -> source.tables().contains(table)));
  }

  /// The tables that no compaction uses.
  List<Table> idle(List<Table> tables) {
    return tasks.isEmpty() && quarantined.isEmpty()
        ? tables
        : tables.stream().filter(table -> !has(table)).toList();
  }

  /// Whether a compaction writes to `level`.
  boolean fills(int level) {
    return tasks.stream().anyMatch(task -> task.target() == level);
  }

  boolean admits(CompactionTask task) {
    if (task.top() > 0 && tasks.stream().filter(other -> other.top() > 0).count() >= most) {
      return false;
    }
    return Stream.concat(tasks.stream(), quarantined.stream()).allMatch(task::isDisjoint);
  }
}
