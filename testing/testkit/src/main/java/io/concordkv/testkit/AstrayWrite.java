package io.concordkv.testkit;

import java.util.List;
import java.util.SplittableRandom;

/// A planned fault of a [SimDisk]: a sync that loses or misplaces a write.
record AstrayWrite(String path, SplittableRandom chance, boolean misdirected) {
  /// @param others files of the same kind
  boolean sync(SimInode inode, List<SimInode> others) {
    if (!misdirected) {
      return inode.syncAstray(chance, false);
    }
    return switch (chance.nextInt(4)) {
      case 0 -> inode.syncAstray(chance, true);
      case 1 -> inode.syncSwapped(chance);
      case 2 -> inode.syncExchanged(chance, List.of());
      default -> inode.syncExchanged(chance, others);
    };
  }
}
