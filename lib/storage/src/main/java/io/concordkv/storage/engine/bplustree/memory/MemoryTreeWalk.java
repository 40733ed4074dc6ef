package io.concordkv.storage.engine.bplustree.memory;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.memory.PairHeap;
import io.concordkv.storage.engine.memory.PairWalk;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A position in a tree of immutable nodes.
///
/// The pairs are scattered in memory. So the walk reads the first bytes of the next pairs together,
/// and their cache misses overlap.
final class MemoryTreeWalk implements PairWalk {
  /// The number of pairs that are prefetched together.
  private static final int AHEAD = 16;

  private final TreeNode root;
  private final byte[][] segments;

  /// The inner nodes from the root to the leaf.
  private InnerNode[] path = new InnerNode[4];

  /// The index of the current child in each of them.
  private int[] taken = new int[4];

  /// The length of the path.
  private int height;

  /// The current leaf, or null if the walk has no position.
  private @Nullable LeafNode leaf;

  /// The position of the current key in that leaf.
  private int at;

  /// The prefetched range of the leaf, from `readFrom` to `readTo` (exclusive).
  private int readFrom;

  /// The end of the part of the leaf that was read ahead.
  private int readTo;

  /// A sum of prefetched bytes, which keeps the compiler from removing the reads.
  @SuppressWarnings("unused") // it is read for the cache only
  private int ahead;

  MemoryTreeWalk(TreeNode root, byte[][] segments) {
    this.root = root;
    this.segments = segments;
  }

  @Override
  public boolean valid() {
    return leaf != null;
  }

  @Override
  public void toCeiling(Bytes key) {
    int found = find(key);
    at = found < 0 ? ~found : found;
    if (at == Objects.requireNonNull(leaf).size()) {
      toNextLeaf();
    }
  }

  @Override
  public void toLower(@Nullable Bytes key) {
    if (key == null) {
      height = 0;
      downRight(root);
      return;
    }
    int found = find(key);
    at = (found < 0 ? ~found : found) - 1;
    if (at < 0) {
      toPreviousLeaf();
    }
  }

  @Override
  public void next() {
    if (++at == Objects.requireNonNull(leaf).size()) {
      toNextLeaf();
    }
    if (at >= readTo) {
      read(at, at + AHEAD);
    }
  }

  @Override
  public void previous() {
    if (--at < 0) {
      toPreviousLeaf();
    }
    if (at < readFrom) {
      read(at + 1 - AHEAD, at + 1);
    }
  }

  @Override
  public Bytes key() {
    return PairHeap.key(segments, Objects.requireNonNull(leaf).reference(at));
  }

  @Override
  public Bytes value() {
    return PairHeap.value(segments, Objects.requireNonNull(leaf).reference(at));
  }

  private void read(int from, int to) {
    var here = leaf;
    if (here == null) {
      return;
    }
    readFrom = Math.max(0, from);
    readTo = Math.min(here.size(), to);
    int sum = 0;
    for (int i = readFrom; i < readTo; i++) {
      sum += PairHeap.firstByte(segments, here.reference(i));
    }
    ahead = sum;
  }

  /// Enters a leaf without prefetching: most searches read only one pair.
  private void enter(@Nullable LeafNode entered) {
    leaf = entered;
    readFrom = Integer.MAX_VALUE;
    readTo = 0;
  }

  /// Goes to the leaf for `key` and returns the result of [LeafNode#find].
  private int find(Bytes key) {
    height = 0;
    var page = root;
    while (page instanceof InnerNode inner) {
      int child = inner.find(key);
      push(inner, child);
      page = inner.child(child);
    }
    var found = (LeafNode) page;
    enter(found);
    return found.find(key, segments);
  }

  private void toNextLeaf() {
    while (height > 0) {
      var inner = path[--height];
      int child = taken[height] + 1;
      if (child < inner.size()) {
        push(inner, child);
        downLeft(inner.child(child));
        return;
      }
    }
    leaf = null;
  }

  private void toPreviousLeaf() {
    while (height > 0) {
      var inner = path[--height];
      int child = taken[height] - 1;
      if (child >= 0) {
        push(inner, child);
        downRight(inner.child(child));
        return;
      }
    }
    leaf = null;
  }

  private void downLeft(TreeNode top) {
    var page = top;
    while (page instanceof InnerNode inner) {
      push(inner, 0);
      page = inner.child(0);
    }
    enter((LeafNode) page);
    at = 0;
  }

  private void downRight(TreeNode top) {
    var page = top;
    while (page instanceof InnerNode inner) {
      push(inner, inner.size() - 1);
      page = inner.child(inner.size() - 1);
    }
    var found = (LeafNode) page;
    at = found.size() - 1;
    // Only the single leaf of an empty tree has no pairs.
    enter(at < 0 ? null : found);
  }

  private void push(InnerNode inner, int child) {
    if (height == path.length) {
      path = Arrays.copyOf(path, 2 * height);
      taken = Arrays.copyOf(taken, 2 * height);
    }
    path[height] = inner;
    taken[height++] = child;
  }
}
