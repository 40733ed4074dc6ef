package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.lsm.block.Block;
import io.concordkv.storage.engine.lsm.block.BlockHandle;
import io.concordkv.storage.engine.lsm.table.TableBlocks.Kind;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A cursor over the index of a table, which has an entry for each data block, ordered by key.
///
/// A small index is a single block. A larger one is divided into *partitions* with a top level
/// above them, so a lookup loads only the partition that it needs.
final class IndexCursor {
  private final TableBlocks blocks;
  private final boolean caching;
  private final Block root;
  private final boolean parted;

  /// The number of the current index block, or -1 before the first one.
  private int partition = -1;

  /// That index block, or null if the cursor has no position.
  private @Nullable Block entries;

  /// The position in that block.
  private int entry;

  IndexCursor(Table table, boolean caching) {
    this.blocks = table.blocks;
    this.caching = caching;
    this.root = blocks.root(caching);
    this.parted = blocks.isParted();
  }

  boolean valid() {
    return entries != null && entry >= 0 && entry < entries.count();
  }

  void toFirst() {
    if (enter(0)) {
      entry = 0;
    }
  }

  void toLast() {
    if (enter(partitions() - 1)) {
      entry = entries().count() - 1;
    }
  }

  /// Moves to the only data block that may have `key`.
  void toCeiling(Bytes key) {
    if (enter(parted ? root.ceiling(key) : 0)) {
      entry = entries().ceiling(key);
    }
  }

  /// Moves on, also after a partition that is damaged.
  void next() {
    entry++;
    if (!valid() && enter(partition + 1)) {
      entry = 0;
    }
  }

  void previous() {
    entry--;
    if (!valid() && enter(partition - 1)) {
      entry = entries().count() - 1;
    }
  }

  /// The location of the data block.
  BlockHandle block() {
    return entries().handle(entry);
  }

  /// Loads the data block.
  Block load() {
    return blocks.below(entries(), entry, Kind.DATA, caching);
  }

  /// A unique number for the position.
  long place() {
    return ((long) partition << 32) | entry;
  }

  /// A key that is not below any key of the data block, and below all keys of the next. For a
  /// damaged partition the same holds for all its blocks; null if it is unknown.
  @Nullable Bytes limit() {
    if (entries != null) {
      return entries.key(entry);
    }
    return parted ? root.key(partition) : null;
  }

  private int partitions() {
    return parted ? root.count() : 1;
  }

  private Block entries() {
    return Objects.requireNonNull(entries);
  }

  /// Moves to partition `target`. Returns false if it does not exist.
  private boolean enter(int target) {
    if (entries == null || target != partition) {
      partition = target;
      entries = null;
      if (target >= 0 && target < partitions()) {
        entries = parted ? blocks.below(root, target, Kind.INDEX, caching) : root;
      }
    }
    return entries != null;
  }
}
