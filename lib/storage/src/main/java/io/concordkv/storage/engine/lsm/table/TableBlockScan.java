package io.concordkv.storage.engine.lsm.table;

import io.concordkv.storage.engine.lsm.block.BlockHandle;
import java.util.ArrayDeque;

/// Reads and checks all blocks of a table one after the other, without the cache. Used by one
/// thread at a time.
public final class TableBlockScan {
  /// A block to read.
  ///
  /// @param levels the number of index levels from this block down; 0 for other blocks
  private record Part(BlockHandle block, int levels) {}

  private final Table table;
  private final ArrayDeque<Part> due = new ArrayDeque<>();

  /// Whether the first block has been read.
  private boolean begun;

  TableBlockScan(Table table) {
    this.table = table;
  }

  /// Checks the next block and returns its size; 0 at the end. Damage is a `CorruptionError`; the
  /// next call continues after it. Blocks below a damaged index block are skipped.
  public int next() {
    if (!begun) {
      begun = true;
      begin();
    }
    var part = due.pollFirst();
    if (part == null) {
      return 0;
    }
    if (part.levels == 0) {
      return table.blocks.load(part.block).length;
    }
    var kind = part.levels == 1 ? TableBlocks.Kind.INDEX : TableBlocks.Kind.TOP;
    var index = table.blocks.load(part.block, kind);
    for (int i = index.count() - 1; i >= 0; i--) {
      due.addFirst(new Part(index.handle(i), part.levels - 1));
    }
    return index.data.length;
  }

  private void begin() {
    var top = table.top();
    due.add(top.isNone() ? new Part(table.index(), 1) : new Part(top, 2));
    table.others().forEach(block -> due.add(new Part(block, 0)));
  }
}
