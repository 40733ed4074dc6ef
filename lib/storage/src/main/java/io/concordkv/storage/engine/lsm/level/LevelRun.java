package io.concordkv.storage.engine.lsm.level;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.lsm.table.Table;
import io.concordkv.storage.engine.lsm.table.TableRun;
import io.concordkv.storage.engine.run.RangeTombstones;
import io.concordkv.storage.engine.run.SortedRun;
import io.concordkv.storage.engine.run.ValueReference;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The tables of a level below level 0 as one run. Each table is opened when the cursor reaches it.
public final class LevelRun implements SortedRun {
  private final List<Table> tables;
  private final @Nullable RangeTombstones deletions;
  private final boolean caching;
  private final KeyRange range;

  /// The index of the current table, or -1 before the first one.
  private int at = -1;

  /// The cursor in that table, or null if the run has no position.
  private @Nullable TableRun run;

  /// @param range the keys of interest; others may be missing
  public LevelRun(
      List<Table> tables, @Nullable RangeTombstones deletions, boolean caching, KeyRange range) {
    this.tables = tables;
    this.deletions = deletions;
    this.caching = caching;
    this.range = range;
  }

  @Override
  public boolean valid() {
    return run != null;
  }

  @Override
  public void toCeiling(Bytes key) {
    int target = Levels.firstEndingAtOrAbove(tables, key);
    if (open(target)) {
      current().toCeiling(key);
      forward();
    }
  }

  @Override
  public void toLower(@Nullable Bytes key) {
    int target = key == null ? tables.size() - 1 : Levels.firstStartingAtOrAbove(tables, key) - 1;
    if (open(target)) {
      current().toLower(key);
      back();
    }
  }

  @Override
  public void next() {
    current().next();
    forward();
  }

  @Override
  public void previous() {
    current().previous();
    back();
  }

  @Override
  public Bytes key() {
    return current().key();
  }

  @Override
  public @Nullable Bytes value() {
    return current().value();
  }

  @Override
  public boolean deletes() {
    return current().deletes();
  }

  @Override
  public @Nullable ValueReference reference() {
    return current().reference();
  }

  @Override
  public @Nullable RangeTombstones deletions() {
    return deletions;
  }

  private void forward() {
    // A table may have no keys, only range tombstones, or a filter may exclude it.
    while (run != null && !run.valid() && open(at + 1)) {
      current().toCeiling(tables.get(at).info().smallest());
    }
  }

  private void back() {
    while (run != null && !run.valid() && open(at - 1)) {
      current().toLower(null);
    }
  }

  private boolean open(int target) {
    if (target < 0 || target >= tables.size() || !tables.get(target).span().overlaps(range)) {
      run = null;
      return false;
    }
    if (run == null || at != target) {
      run = tables.get(target).run(caching, range);
      at = target;
    }
    return true;
  }

  private TableRun current() {
    return Objects.requireNonNull(run);
  }
}
