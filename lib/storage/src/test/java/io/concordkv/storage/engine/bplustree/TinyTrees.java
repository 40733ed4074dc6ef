package io.concordkv.storage.engine.bplustree;

import io.concordkv.storage.engine.memtable.MemtableLayout;

/// Options with which a few hundred small pairs make a tree of several levels.

public final class TinyTrees {
  public static final BPlusTreeOptions SMALL = options(256, 2, 1, 4 << 10, 3, 16 << 10);
  public static final BPlusTreeOptions NO_CACHE = options(128, 1, 1, 1 << 10, 2, 0);
  public static final BPlusTreeOptions WIDE = options(512, 8, 4, 2 << 10, 1, 64 << 10);

  private TinyTrees() {}

  /// Options with the default memtable layout, whose pages only their size limits.
  public static BPlusTreeOptions options(
      int unitBytes,
      int maxLeafUnits,
      int branchUnits,
      long deltaBytes,
      int maxDeltas,
      long cacheBytes) {
    return new BPlusTreeOptions(
        unitBytes,
        maxLeafUnits,
        branchUnits,
        BPlusTreeOptions.MAX_ORDER,
        deltaBytes,
        maxDeltas,
        cacheBytes,
        MemtableLayout.DEFAULT);
  }
}
