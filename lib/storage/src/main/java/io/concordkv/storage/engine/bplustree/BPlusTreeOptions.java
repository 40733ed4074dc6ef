package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Check;
import io.concordkv.storage.engine.memtable.MemtableLayout;

/// Sizes and limits of a B+Tree.
///
/// @param unitBytes the allocation unit of pages; fixed when the file is created
/// @param maxLeafUnits the maximum size of a leaf; the actual size follows that of the pairs
/// @param branchUnits the size of a branch page
/// @param order the maximum number of pairs in a leaf and of children in a branch. Pages use full
///   units, so an order below the natural number wastes space. Pages written with another order
///   stay until something in them changes
/// @param deltaBytes the size at which a delta is merged by a checkpoint
/// @param maxDeltas the number of waiting deltas at which the engine is stalled
/// @param cacheBytes the size of the page cache
/// @param memtable the memory layout of deltas
public record BPlusTreeOptions(
    int unitBytes,
    int maxLeafUnits,
    int branchUnits,
    int order,
    long deltaBytes,
    int maxDeltas,
    long cacheBytes,
    MemtableLayout memtable) {
  static final int MIN_ORDER = 3;
  static final int MAX_ORDER = 1000;

  public static final BPlusTreeOptions DEFAULT =
      new BPlusTreeOptions(4096, 8, 4, 100, 32 << 20, 4, 64 << 20, MemtableLayout.DEFAULT);

  public BPlusTreeOptions {
    Check.that(
        unitBytes >= TreeHeader.MIN_UNIT_BYTES
            && unitBytes <= TreeHeader.MAX_UNIT_BYTES
            && Integer.bitCount(unitBytes) == 1,
        "a unit has 128 to 65,536 bytes, a power of two");
    Check.that(maxLeafUnits >= 1 && maxLeafUnits <= 64, "a leaf has 1 to 64 units");
    Check.that(branchUnits >= 1 && branchUnits <= 64, "a branch has 1 to 64 units");
    Check.that(order >= MIN_ORDER && order <= MAX_ORDER, "an order is 3 to 1000");
    Check.that(deltaBytes > 0 && maxDeltas > 0, "deltaBytes and maxDeltas must be positive");
    Check.that(cacheBytes >= 0, "cacheBytes must not be negative");
  }

  BPlusTreeOptions withCacheBytes(long bytes) {
    return new BPlusTreeOptions(
        unitBytes, maxLeafUnits, branchUnits, order, deltaBytes, maxDeltas, bytes, memtable);
  }

  BPlusTreeOptions withOrder(int limit) {
    return new BPlusTreeOptions(
        unitBytes, maxLeafUnits, branchUnits, limit, deltaBytes, maxDeltas, cacheBytes, memtable);
  }
}
