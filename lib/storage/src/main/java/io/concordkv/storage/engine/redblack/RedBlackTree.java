package io.concordkv.storage.engine.redblack;

import static io.concordkv.storage.engine.redblack.RedBlackNodes.LEFT;
import static io.concordkv.storage.engine.redblack.RedBlackNodes.NONE;
import static io.concordkv.storage.engine.redblack.RedBlackNodes.RIGHT;
import static io.concordkv.storage.engine.redblack.RedBlackNodes.black;
import static io.concordkv.storage.engine.redblack.RedBlackNodes.isRed;
import static io.concordkv.storage.engine.redblack.RedBlackNodes.red;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.memory.Epoch;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.MemoryContent;
import io.concordkv.storage.engine.memory.PairHeap;
import io.concordkv.storage.engine.memory.PairWalk;
import org.jspecify.annotations.Nullable;

/// Pairs in a red-black tree. A red node has no red child, and all paths have the same number of
/// black nodes. Repairs run upwards, as in Cormen et al., "Introduction to Algorithms", chapter 13.
/// They use the path of the search instead of links to parents.
///
/// A view keeps the root of its epoch. Later writes copy the nodes on their path, each once per
/// epoch.
final class RedBlackTree implements MemoryContent {
  /// The length of a path is at most twice the binary logarithm of the number of nodes.
  private static final int MAX_HEIGHT = 64;

  private final Epochs epochs;

  /// The storage of the nodes. Reclaiming memory copies the tree into a new one.
  private RedBlackNodes nodes;

  private final PairHeap heap;

  /// The root, or `NONE` in an empty tree.
  private int root = NONE;

  /// The number of key-value pairs.
  private long count;

  /// The largest key, so that a higher one needs no search; null if unknown.
  private @Nullable Bytes largest;

  /// The depth of the node with the largest key if `path` leads to it; otherwise -1.
  private int end = -1;

  /// The value of [Epochs#now()] for `end`. While it is unchanged, the nodes on the path are
  /// writable.
  private long endNow;

  /// The nodes on the path and the child taken at each.
  private final int[] path = new int[MAX_HEIGHT];

  private final int[] side = new int[MAX_HEIGHT];

  RedBlackTree(Epochs epochs) {
    this.epochs = epochs;
    nodes = new RedBlackNodes(epochs);
    heap = new PairHeap(epochs);
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    return get(root, nodes.chunks(), heap.segments(), key);
  }

  static @Nullable Bytes get(int root, long[][] chunks, byte[][] segments, Bytes key) {
    int node = find(root, chunks, segments, key);
    return node == NONE ? null : PairHeap.value(segments, RedBlackNodes.reference(chunks, node));
  }

  private static int find(int root, long[][] chunks, byte[][] segments, Bytes key) {
    var seek = new KeySearch(key);
    int node = root;
    while (node != NONE) {
      int order = seek.compare(chunks, segments, node);
      if (order == 0) {
        return node;
      }
      node = RedBlackNodes.child(chunks, node, order < 0 ? LEFT : RIGHT);
    }
    return NONE;
  }

  @Override
  public void put(Bytes key, Bytes value) {
    var seek = new KeySearch(key);
    boolean behindAll = largest != null && seek.compare(largest) > 0;
    int depth =
        behindAll && end >= 0 && endNow == epochs.now() ? end + 1 : descend(seek, behindAll);
    int node = path[depth];
    if (node != NONE) {
      long old = RedBlackNodes.reference(nodes.chunks(), node);
      int oldBytes = RedBlackNodes.pairBytes(nodes.chunks(), heap.segments(), node);
      nodes.replace(node, key, value, heap.add(key, value));
      heap.drop(old, oldBytes);
      return;
    }
    long reference = heap.add(key, value);
    path[depth] = nodes.make(key, value, seek.skipped(), reference);
    count++;
    setLinkTo(depth, red(path[depth]));
    int risen = repairRed(depth - 1);
    if (seek.isAboveAll()) {
      largest = PairHeap.key(heap.segments(), reference);
      keepPath(depth, risen);
    }
  }

  /// Keeps the path to the last node, at `depth`. A repair may have moved the node at `risen` up.
  private void keepPath(int depth, int risen) {
    end = depth;
    if (risen > 0) {
      System.arraycopy(path, risen, path, risen - 1, depth - risen + 1);
      end--;
    }
    path[end + 1] = NONE;
    side[end] = RIGHT;
    endNow = epochs.now();
  }

  @Override
  public void delete(Bytes key) {
    // Avoids copying nodes for a missing key.
    if (epochs.newest() > 0 && get(key) == null) {
      return;
    }
    int depth = descend(new KeySearch(key), false);
    int gone = path[depth];
    if (gone == NONE) {
      return;
    }
    heap.drop(
        RedBlackNodes.reference(nodes.chunks(), gone),
        RedBlackNodes.pairBytes(nodes.chunks(), heap.segments(), gone));
    count--;
    if (key.equals(largest)) {
      largest = null;
    }
    if (child(gone, LEFT) != NONE && child(gone, RIGHT) != NONE) {
      // The next node replaces the removed one and is removed from its own place.
      int target = gone;
      side[depth] = RIGHT;
      gone = writableChild(target, RIGHT);
      path[++depth] = gone;
      while (child(gone, LEFT) != NONE) {
        side[depth] = LEFT;
        gone = writableChild(gone, LEFT);
        path[++depth] = gone;
      }
      nodes.setPair(target, gone);
    }
    int link = nodes.link(gone, child(gone, LEFT) != NONE ? LEFT : RIGHT);
    boolean wasRed = depth > 0 && isRed(nodes.link(path[depth - 1], side[depth - 1]));
    setLinkTo(depth, black(link >>> 1));
    nodes.free(gone);
    if (!wasRed && !isRed(link)) {
      repairBlack(depth - 1);
    }
  }

  @Override
  public Frozen freeze(Epoch epoch) {
    int top = root;
    var chunks = nodes.chunks();
    var segments = heap.segments();
    return new Frozen() {
      @Override
      public @Nullable Bytes get(Bytes key) {
        return RedBlackTree.get(top, chunks, segments, key);
      }

      @Override
      public PairWalk walk(KeyRange range) {
        return new NodeWalk(top, chunks, segments);
      }
    };
  }

  @Override
  public void tidy() {
    heap.tidy(this::move);
  }

  @Override
  public void reclaim() {
    heap.reclaim(this::move);
    var old = nodes.chunks();
    epochs.retired(nodes.bytes());
    nodes = new RedBlackNodes(epochs);
    root = copy(old, RedBlackNodes.black(root)) >>> 1;
    end = -1;
  }

  @Override
  public long count() {
    return count;
  }

  @Override
  public long bytes() {
    return nodes.bytes() + heap.bytes();
  }

  @Override
  public void validate() {
    new RedBlackCheck(nodes.chunks(), heap.segments()).check(root, count);
  }

  private void move(long reference, Bytes key, Bytes value) {
    int node = path[descend(new KeySearch(key), false)];
    if (node != NONE && RedBlackNodes.reference(nodes.chunks(), node) == reference) {
      nodes.setReference(node, heap.add(key, value));
      heap.drop(reference);
    }
  }

  /// Copies the tree below `link` from the `old` nodes and returns the link to the copy.
  private int copy(long[][] old, int link) {
    int node = link >>> 1;
    if (node == NONE) {
      return link;
    }
    int copy = nodes.makeLike(old, node);
    nodes.setLink(copy, LEFT, copy(old, RedBlackNodes.link(old, node, LEFT)));
    nodes.setLink(copy, RIGHT, copy(old, RedBlackNodes.link(old, node, RIGHT)));
    return copy << 1 | (link & 1);
  }

  /// Goes to the node of the key, or to its insertion point, and returns the depth. All nodes on
  /// the path are writable afterwards. With `behindAll` the key is above all others and is not
  /// compared.
  private int descend(KeySearch seek, boolean behindAll) {
    end = -1;
    return epochs.newest() == 0 && !behindAll ? descend(seek) : descendCopying(seek, behindAll);
  }

  /// Without open epochs all nodes are writable.
  private int descend(KeySearch seek) {
    var chunks = nodes.chunks();
    var segments = heap.segments();
    int node = root;
    for (int depth = 0; ; depth++) {
      path[depth] = node;
      int order = node == NONE ? 0 : seek.compare(chunks, segments, node);
      if (order == 0) {
        return depth;
      }
      side[depth] = order < 0 ? LEFT : RIGHT;
      node = RedBlackNodes.child(chunks, node, side[depth]);
    }
  }

  private int descendCopying(KeySearch seek, boolean behindAll) {
    int depth = 0;
    if (root != NONE) {
      root = nodes.writable(root);
    }
    path[0] = root;
    while (path[depth] != NONE) {
      int node = path[depth];
      int order = behindAll ? 1 : seek.compare(nodes.chunks(), heap.segments(), node);
      if (order == 0) {
        return depth;
      }
      side[depth] = order < 0 ? LEFT : RIGHT;
      path[++depth] = writableChild(node, order < 0 ? LEFT : RIGHT);
    }
    return depth;
  }

  private int child(int node, int which) {
    return nodes.link(node, which) >>> 1;
  }

  /// The child of a writable node, made writable.
  private int writableChild(int node, int which) {
    int link = nodes.link(node, which);
    int child = link >>> 1;
    if (child == NONE || !nodes.isShared(child)) {
      return child;
    }
    int copy = nodes.writable(child);
    nodes.setLink(node, which, copy << 1 | (link & 1));
    return copy;
  }

  /// Whether the node at `depth` of the path is red.
  private boolean isRedAt(int depth) {
    return depth > 0 && isRed(nodes.link(path[depth - 1], side[depth - 1]));
  }

  /// Replaces the link to the node at `depth` of the path.
  private void setLinkTo(int depth, int link) {
    if (depth == 0) {
      root = link >>> 1;
    } else {
      nodes.setLink(path[depth - 1], side[depth - 1], link);
    }
  }

  /// Repairs the colours after the node at `from` got a red child. Returns the former depth of the
  /// node that took the place of its parent, if the path is on one side there; otherwise 0.
  private int repairRed(int from) {
    int depth = from;
    while (isRedAt(depth)) {
      int parent = path[depth];
      int grandparent = path[depth - 1];
      int up = side[depth - 1];
      int uncle = nodes.link(grandparent, 1 - up);
      if (isRed(uncle)) {
        nodes.setLink(grandparent, up, black(parent));
        nodes.setLink(grandparent, 1 - up, black(uncle >>> 1));
        if (depth == 1) {
          return 0;
        }
        setLinkTo(depth - 1, red(grandparent));
        depth -= 2;
        continue;
      }
      int top = parent;
      if (side[depth] != up) {
        top = path[depth + 1];
        nodes.setLink(parent, side[depth], nodes.link(top, up));
        nodes.setLink(top, up, red(parent));
      }
      nodes.setLink(grandparent, up, nodes.link(top, 1 - up));
      nodes.setLink(top, 1 - up, red(grandparent));
      setLinkTo(depth - 1, black(top));
      return depth;
    }
    return 0;
  }

  /// Repairs the tree after the paths below `depth` lost a black node.
  private void repairBlack(int from) {
    int depth = from;
    while (depth >= 0) {
      int parent = path[depth];
      int near = side[depth];
      int far = 1 - near;
      int sibling = writableChild(parent, far);
      if (isRed(nodes.link(parent, far))) {
        nodes.setLink(parent, far, nodes.link(sibling, near));
        nodes.setLink(sibling, near, red(parent));
        setLinkTo(depth, black(sibling));
        path[depth] = sibling;
        side[depth++] = near;
        path[depth] = parent;
        side[depth] = near;
        sibling = writableChild(parent, far);
      }
      int inner = nodes.link(sibling, near);
      int outer = nodes.link(sibling, far);
      if (isRed(inner) || isRed(outer)) {
        rotate(depth, sibling, isRed(outer));
        return;
      }
      nodes.setLink(parent, far, red(sibling));
      if (isRedAt(depth)) {
        setLinkTo(depth, black(parent));
        return;
      }
      depth--;
    }
  }

  /// Completes a repair with a rotation: a red child of the sibling replaces the missing black
  /// node.
  private void rotate(int depth, int sibling, boolean outerIsRed) {
    int parent = path[depth];
    int near = side[depth];
    int far = 1 - near;
    int top = sibling;
    if (outerIsRed) {
      nodes.setLink(top, far, black(child(top, far)));
    } else {
      top = writableChild(sibling, near);
      nodes.setLink(sibling, near, nodes.link(top, far));
      nodes.setLink(top, far, black(sibling));
    }
    nodes.setLink(parent, far, nodes.link(top, near));
    nodes.setLink(top, near, black(parent));
    setLinkTo(depth, isRedAt(depth) ? red(top) : black(top));
  }
}
