package io.concordkv.storage.engine.redblack;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.memory.KeyPrefix;
import io.concordkv.storage.engine.memory.PairHeap;

/// The state of a search for a key.
///
/// All keys below a node lie between the nearest lower and higher keys on the path. So they start
/// with the bytes that the searched key has in common with both. A node whose word starts within
/// these bytes is compared by its word. Otherwise its pair is read, which costs a cache miss; that
/// happens mostly near the root. So a node's word stays valid when the node moves in the tree.
final class KeySearch {
  /// The word of a new node starts this number of bytes before the first difference from its
  /// neighbours. So it usually stays useful after rotations have moved the node up, where fewer
  /// common bytes are known.
  private static final int SLACK = 5;

  private final Bytes key;

  /// The length of the common prefix with the nearest lower key on the path.
  private int below;

  /// The length of the prefix that the key shares with the nearest greater key so far.
  private int above;

  /// Whether the search has met a greater key.
  private boolean passedAbove;

  KeySearch(Bytes key) {
    this.key = key;
  }

  /// Compares the key with that of `node`, the next node of the search.
  int compare(long[][] chunks, byte[][] segments, int node) {
    int skipped = RedBlackNodes.skipped(chunks, node);
    if (skipped <= Math.min(below, above)) {
      long mine = KeyPrefix.of(key, skipped);
      long other = RedBlackNodes.word(chunks, node);
      if (mine != other) {
        int common = skipped + Long.numberOfLeadingZeros(mine ^ other) / Byte.SIZE;
        return pass(mine < other ? -1 : 1, common);
      }
      int length = RedBlackNodes.keyLength(chunks, node);
      int shorter = Math.min(length, key.length());
      // Words are padded with zeros, so the longer key has only zeros behind the shorter one.
      if (shorter < RedBlackNodes.LONG && shorter <= skipped + Long.BYTES) {
        return length == key.length() ? 0 : pass(Integer.compare(key.length(), length), shorter);
      }
    }
    return compare(PairHeap.key(segments, RedBlackNodes.reference(chunks, node)));
  }

  /// Compares the key with another key of the tree.
  int compare(Bytes other) {
    int order = key.compareTo(other);
    return order == 0 ? 0 : pass(order, KeyPrefix.common(key, other));
  }

  private int pass(int order, int common) {
    if (order < 0) {
      above = common;
      passedAbove = true;
    } else {
      below = common;
    }
    return order;
  }

  /// Whether no higher key is on the path.
  boolean isAboveAll() {
    return !passedAbove;
  }

  /// The best word offset for a new node at the end of this search.
  int skipped() {
    return Math.max(0, Math.max(below, above) - SLACK);
  }
}
