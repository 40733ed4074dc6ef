package io.concordkv.storage.engine.redblack;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.memory.PairHeap;
import org.jspecify.annotations.Nullable;

/// Checks the invariants of a red-black tree.
final class RedBlackCheck {
  private final long[][] chunks;
  private final byte[][] segments;

  /// The number of key-value pairs so far.
  private long pairs;

  /// The previous key, or null before the first one.
  private @Nullable Bytes before;

  RedBlackCheck(long[][] chunks, byte[][] segments) {
    this.chunks = chunks;
    this.segments = segments;
  }

  void check(int root, long count) {
    blackHeight(RedBlackNodes.black(root));
    Check.that(pairs == count, "%d pairs are counted as %d", pairs, count);
  }

  /// The number of black nodes on each path from here.
  private int blackHeight(int link) {
    int node = link >>> 1;
    if (node == RedBlackNodes.NONE) {
      Check.that(!RedBlackNodes.isRed(link), "a missing child is black");
      return 0;
    }
    int left = RedBlackNodes.link(chunks, node, RedBlackNodes.LEFT);
    int right = RedBlackNodes.link(chunks, node, RedBlackNodes.RIGHT);
    Check.that(
        !RedBlackNodes.isRed(link) || (!RedBlackNodes.isRed(left) && !RedBlackNodes.isRed(right)),
        "no red node has a red child");
    int leftHeight = blackHeight(left);
    var key = PairHeap.key(segments, RedBlackNodes.reference(chunks, node));
    Check.that(before == null || before.compareTo(key) < 0, "the keys ascend");
    Check.that(RedBlackNodes.isSound(chunks, segments, node), "a node has bytes of its key");
    before = key;
    pairs++;
    int rightHeight = blackHeight(right);
    Check.that(leftHeight == rightHeight, "black heights %d and %d", leftHeight, rightHeight);
    return leftHeight + (RedBlackNodes.isRed(link) ? 0 : 1);
  }
}
