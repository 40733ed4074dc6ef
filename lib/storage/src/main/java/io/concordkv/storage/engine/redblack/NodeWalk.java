package io.concordkv.storage.engine.redblack;

import static io.concordkv.storage.engine.redblack.RedBlackNodes.LEFT;
import static io.concordkv.storage.engine.redblack.RedBlackNodes.NONE;
import static io.concordkv.storage.engine.redblack.RedBlackNodes.RIGHT;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.memory.PairHeap;
import io.concordkv.storage.engine.memory.PairWalk;
import org.jspecify.annotations.Nullable;

/// A position in a tree of immutable nodes.
///
/// Pairs are read in runs. When the walk enters a small subtree, it reads all nodes and pairs of it
/// together, so that their cache misses overlap, and then steps through a list.
final class NodeWalk implements PairWalk {
  /// The number of black nodes on each path through the subtree of a run.
  private static final int SMALL = 3;

  /// The maximum number of nodes in such a subtree. A path has at most as many red nodes as black
  /// ones.
  private static final int MOST = (1 << (2 * SMALL)) - 1;

  /// The slots of a full subtree in key order. Slots are numbered level by level.
  private static final byte[] ORDER = new byte[MOST];

  static {
    for (int slot = 0, first = (MOST + 1) / 2; slot < MOST; first /= 2) {
      for (int place = first - 1; place < MOST; place += 2 * first) {
        ORDER[place] = (byte) slot++;
      }
    }
  }

  private final int root;
  private final long[][] chunks;
  private final byte[][] segments;

  /// The path to the current node, or to the subtree of the current run.
  private final int[] path = new int[64];

  /// For each node of the path, the number of black nodes up to it.
  private final int[] blacks = new int[64];

  /// The length of the path to the current node, or 0 if the walk has no position.
  private int depth;

  /// The number of black nodes on each path from the root.
  private int height;

  /// The reference of the current pair.
  private long reference;

  /// Whether the position results from a search and its run is not read yet: most searches read
  /// only one pair.
  private boolean isSought;

  /// The pairs of the current run; empty for a node above the small subtrees.
  private final long[] run = new long[MOST];

  /// The number of neighboring key-value pairs that were read ahead.
  private int length;

  /// The current position among them.
  private int at;

  /// The nodes of a subtree by slot. The children of slot `i` are in `2 * i + 1` and `2 * i + 2`.
  private final int[] slots = new int[MOST];

  /// A sum of prefetched bytes, which keeps the compiler from removing the reads.
  @SuppressWarnings("unused") // it is read for the cache only
  private int ahead;

  NodeWalk(int root, long[][] chunks, byte[][] segments) {
    this.root = root;
    this.chunks = chunks;
    this.segments = segments;
  }

  @Override
  public boolean valid() {
    return depth > 0;
  }

  @Override
  public void toCeiling(Bytes key) {
    var seek = new KeySearch(key);
    int ceiling = 0;
    boolean found = false;
    depth = 0;
    for (int link = RedBlackNodes.black(root); link >>> 1 != NONE; ) {
      int node = push(link);
      // The next key is found below the node with the key itself.
      int order = found ? -1 : seek.compare(chunks, segments, node);
      ceiling = order <= 0 && !found ? depth : ceiling;
      found |= order == 0;
      link = RedBlackNodes.link(chunks, node, order < 0 ? LEFT : RIGHT);
    }
    end(ceiling);
  }

  @Override
  public void toLower(@Nullable Bytes key) {
    var seek = key == null ? null : new KeySearch(key);
    int lower = 0;
    depth = 0;
    for (int link = RedBlackNodes.black(root); link >>> 1 != NONE; ) {
      int node = push(link);
      boolean above = seek == null || seek.compare(chunks, segments, node) > 0;
      lower = above ? depth : lower;
      link = RedBlackNodes.link(chunks, node, above ? RIGHT : LEFT);
    }
    end(lower);
  }

  @Override
  public void next() {
    step(RIGHT);
  }

  @Override
  public void previous() {
    step(LEFT);
  }

  @Override
  public Bytes key() {
    return PairHeap.key(segments, reference);
  }

  @Override
  public Bytes value() {
    return PairHeap.value(segments, reference);
  }

  /// Ends a search whose path leads to a leaf. The position is the node at `to` on the path.
  private void end(int to) {
    height = depth == 0 ? 0 : blacks[depth - 1];
    isSought = true;
    length = 0;
    goTo(to);
  }

  private void goTo(int to) {
    depth = to;
    reference = depth == 0 ? 0 : RedBlackNodes.reference(chunks, path[depth - 1]);
  }

  private void step(int side) {
    if (isSought) {
      isSought = false;
      readAround();
    }
    if (length == 0) {
      goDown(side);
      return;
    }
    at += side == RIGHT ? 1 : -1;
    if (at >= 0 && at < length) {
      reference = run[at];
    } else {
      length = 0;
      goUp(side);
    }
  }

  /// Goes from the subtree of a run to the nearest node above it on `side`.
  private void goUp(int side) {
    int from;
    int to = depth;
    do {
      from = path[--to];
    } while (to > 0 && RedBlackNodes.child(chunks, path[to - 1], side) == from);
    goTo(to);
  }

  /// Goes from a node above the small subtrees to the nearest of them on `side`.
  private void goDown(int side) {
    int link = RedBlackNodes.link(chunks, path[depth - 1], side);
    for (int node = push(link); height - blacks[depth - 1] >= SMALL; node = push(link)) {
      link = RedBlackNodes.link(chunks, node, 1 - side);
    }
    read(path[depth - 1]);
    at = side == RIGHT ? 0 : length - 1;
    reference = run[at];
  }

  private int push(int link) {
    int node = link >>> 1;
    path[depth] = node;
    blacks[depth] = (depth == 0 ? 0 : blacks[depth - 1]) + (RedBlackNodes.isRed(link) ? 0 : 1);
    depth++;
    return node;
  }

  /// Reads the run of the current position, if it belongs to one.
  private void readAround() {
    for (int i = 0; i < depth; i++) {
      if (height - blacks[i] < SMALL) {
        depth = i + 1;
        read(path[i]);
        at = 0;
        while (run[at] != reference) {
          at++;
        }
        return;
      }
    }
  }

  /// Reads the subtree below `top` and the first bytes of its pairs. Loads depend only on the level
  /// above, so those of one level overlap.
  private void read(int top) {
    slots[0] = top;
    for (int i = 0; i < MOST >> 1; i++) {
      int node = slots[i];
      slots[2 * i + 1] = RedBlackNodes.child(chunks, node, LEFT);
      slots[2 * i + 2] = RedBlackNodes.child(chunks, node, RIGHT);
    }
    int count = 0;
    for (byte slot : ORDER) {
      int node = slots[slot];
      run[count] = RedBlackNodes.reference(chunks, node);
      count += node == NONE ? 0 : 1;
    }
    int sum = 0;
    for (int i = 0; i < count; i++) {
      sum += PairHeap.firstByte(segments, run[i]);
    }
    ahead = sum;
    length = count;
  }
}
