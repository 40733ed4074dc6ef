package io.concordkv.storage.engine.lsm.manifest;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The state of a tree after all edits so far.
public final class TreeState {
  private final TreeMap<Long, ManifestEdit.Placed> tables = new TreeMap<>();

  /// The highest mark in the edits.
  private long mark;

  TreeState() {}

  /// The tables, ordered by id.
  public List<ManifestEdit.Placed> tables() {
    return List.copyOf(tables.values());
  }

  /// The highest durable mark.
  public long mark() {
    return mark;
  }

  /// Applies `edit`. Returns null, or the reason for a refusal; the state is then unusable.
  @Nullable String apply(ManifestEdit edit) {
    if (edit.replaced()) {
      tables.clear();
      mark = 0;
    }
    for (long id : edit.removed()) {
      if (tables.remove(id) == null) {
        return "table %x is not alive when tree %d drops it".formatted(id, edit.tree());
      }
    }
    for (var placed : edit.added()) {
      long id = placed.table().id();
      if (tables.put(id, placed) != null) {
        return "table %x is not new to tree %d".formatted(id, edit.tree());
      }
    }
    mark = Math.max(mark, edit.mark());
    return null;
  }

  /// An edit that describes the entire state.
  ManifestEdit summary(long tree, long nextFile) {
    return new ManifestEdit(
        tree, true, nextFile, mark, List.of(), new ArrayList<>(tables.values()));
  }
}
