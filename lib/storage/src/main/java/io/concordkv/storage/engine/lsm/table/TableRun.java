package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.lsm.block.BlockCursor;
import io.concordkv.storage.engine.lsm.block.EntryValue;
import org.jspecify.annotations.Nullable;

/// A cursor over a table. If a prefix filter excludes the range of interest, it reads no block and
/// has no entries.
public final class TableRun extends BlockRun {
  private final boolean caching;
  private final KeyRange range;

  /// The position in the table's index, or null until it is needed.
  private @Nullable IndexCursor index;

  /// Null until the filter was asked.
  private @Nullable Boolean empty;

  /// The index position of the current block.
  private long loaded;

  TableRun(Table table, boolean caching, KeyRange range) {
    super(table);
    this.caching = caching;
    this.range = range;
  }

  @Override
  public void toCeiling(Bytes key) {
    if (isEmpty()) {
      return;
    }
    index().toCeiling(key);
    if (enter()) {
      current().toCeiling(key);
      forward();
    }
  }

  @Override
  public void toLower(@Nullable Bytes key) {
    if (isEmpty()) {
      return;
    }
    if (key != null) {
      index().toCeiling(key);
    }
    if (key == null || !index().valid()) {
      index().toLast();
    }
    if (!enter()) {
      return;
    }
    if (key == null) {
      current().toLast();
    } else {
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

  /// The value part of the entry.
  EntryValue stored() {
    return current().stored();
  }

  private void forward() {
    if (!current().valid()) {
      index().next();
      if (enter()) {
        current().toFirst();
      }
    }
  }

  private void back() {
    if (!current().valid()) {
      index().previous();
      if (enter()) {
        current().toLast();
      }
    }
  }

  private boolean isEmpty() {
    if (empty == null) {
      empty = !table.mayHave(range);
    }
    return empty;
  }

  /// Loads the block at the index position; false if there is none.
  private boolean enter() {
    if (!index().valid()) {
      block = null;
      return false;
    }
    long place = index().place();
    if (block == null || loaded != place) {
      block = new BlockCursor(index().load());
      loaded = place;
    }
    return true;
  }

  private IndexCursor index() {
    if (index == null) {
      index = new IndexCursor(table, caching);
    }
    return index;
  }
}
