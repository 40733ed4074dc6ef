package io.concordkv.storage.engine.bplustree.memory;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.memory.Epoch;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.KeyHash;
import io.concordkv.storage.engine.memory.KeyPrefix;
import io.concordkv.storage.engine.memory.MemoryContent;
import io.concordkv.storage.engine.memory.PairHeap;
import io.concordkv.storage.engine.memory.PairWalk;
import org.jspecify.annotations.Nullable;

/// Pairs in a B+Tree. A node has at most `order` pairs or children and at least half as many. Nodes
/// at the right edge may have fewer, because ascending keys fill one node after the other.
///
/// The pairs are stored in a [PairHeap]. A view keeps the root of its epoch. Later writes copy the
/// nodes on their path, each once per epoch.
final class MemoryTree implements MemoryContent {
  private static final int MAX_HEIGHT = 64;

  private final Epochs epochs;
  private final int order;
  private final int least;
  private final PairHeap heap;
  private final PairLookupCache recent = new PairLookupCache();

  /// The root of the current version.
  private TreeNode root;

  /// The rightmost leaf, so that an append needs no search.
  private LeafNode last;

  /// The number of key-value pairs.
  private long count;

  /// The memory of all nodes.
  private long bytes;

  /// The path to the last leaf that was searched, and the index of the child taken in each node.
  private final InnerNode[] path = new InnerNode[MAX_HEIGHT];

  private final int[] taken = new int[MAX_HEIGHT];

  /// The number of inner nodes on the path of the last descent.
  private int height;

  MemoryTree(Epochs epochs, int order) {
    this.epochs = epochs;
    this.order = order;
    this.least = (order + 1) / 2;
    heap = new PairHeap(epochs);
    last = new LeafNode(epochs.now());
    root = last;
    bytes = last.bytes();
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    var segments = heap.segments();
    long hash = KeyHash.of(key);
    long known = recent.find(key, hash, segments);
    if (known >= 0) {
      return PairHeap.value(segments, known);
    }
    var leaf = leaf(root, key);
    int at = leaf.find(key, segments);
    if (at < 0) {
      return null;
    }
    recent.read(hash, leaf.reference(at), count);
    return PairHeap.value(segments, leaf.reference(at));
  }

  private static @Nullable Bytes get(TreeNode root, byte[][] segments, Bytes key) {
    var leaf = leaf(root, key);
    int at = leaf.find(key, segments);
    return at < 0 ? null : PairHeap.value(segments, leaf.reference(at));
  }

  /// The leaf for `key`, read-only.
  private static LeafNode leaf(TreeNode root, Bytes key) {
    var page = root;
    while (page instanceof InnerNode inner) {
      page = inner.child(inner.find(key));
    }
    return (LeafNode) page;
  }

  @Override
  public void put(Bytes key, Bytes value) {
    if (last.size() < order && last.born > epochs.newest() && last.isBelow(key, heap.segments())) {
      insert(last, last.size(), key, value);
      return;
    }
    var leaf = descend(key);
    int at = leaf.find(key, heap.segments());
    if (at >= 0) {
      long old = leaf.reference(at);
      int oldBytes = leaf.pairBytes(at, heap.segments());
      long reference = heap.add(key, value);
      leaf.replace(at, key, value, reference);
      recent.moved(key, reference);
      heap.drop(old, oldBytes);
      return;
    }
    insert(leaf, ~at, key, value);
    if (leaf.size() > order) {
      split(leaf, ~at == order);
    }
  }

  private void insert(LeafNode leaf, int at, Bytes key, Bytes value) {
    long reference = heap.add(key, value);
    bytes -= leaf.bytes();
    leaf.insert(at, key, value, reference, order + 1, heap.segments());
    bytes += leaf.bytes();
    count++;
  }

  @Override
  public void delete(Bytes key) {
    if (epochs.newest() > 0 && get(key) == null) {
      return;
    }
    var leaf = descend(key);
    int at = leaf.find(key, heap.segments());
    if (at < 0) {
      return;
    }
    heap.drop(leaf.reference(at), leaf.pairBytes(at, heap.segments()));
    recent.gone(key);
    leaf.remove(at);
    count--;
    if (leaf.size() < least && height > 0) {
      refill(leaf);
    }
  }

  @Override
  public Frozen freeze(Epoch epoch) {
    var frozen = root;
    var segments = heap.segments();
    return new Frozen() {
      @Override
      public @Nullable Bytes get(Bytes key) {
        return MemoryTree.get(frozen, segments, key);
      }

      @Override
      public PairWalk walk(KeyRange range) {
        return new MemoryTreeWalk(frozen, segments);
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
    reclaim(root);
  }

  @Override
  public long count() {
    return count;
  }

  @Override
  public long bytes() {
    return bytes + heap.bytes() + recent.bytes();
  }

  @Override
  public void validate() {
    var segments = heap.segments();
    new MemoryTreeCheck(order, least, segments).check(root, last, count, bytes);
    for (long reference : recent.references()) {
      var key = PairHeap.key(segments, reference);
      var leaf = leaf(root, key);
      int at = leaf.find(key, segments);
      Check.that(at >= 0 && leaf.reference(at) == reference, "a cached reference is current");
    }
  }

  private void reclaim(TreeNode page) {
    switch (page) {
      case InnerNode inner -> {
        for (int i = 0; i < inner.size(); i++) {
          reclaim(inner.child(i));
        }
      }
      case LeafNode leaf -> {
        if (leaf.born > epochs.newest()) {
          bytes -= leaf.bytes();
          leaf.reclaim();
          bytes += leaf.bytes();
        }
      }
    }
  }

  private void move(long reference, Bytes key, Bytes value) {
    var leaf = leaf(root, key);
    int at = leaf.find(key, heap.segments());
    if (at >= 0 && leaf.reference(at) == reference) {
      var writable = leaf.born > epochs.newest() ? leaf : descend(key);
      long moved = heap.add(key, value);
      writable.setReference(at, moved);
      recent.moved(key, moved);
      heap.drop(reference);
    }
  }

  /// The leaf for `key`. The leaf and all nodes above it may be changed.
  private LeafNode descend(Bytes key) {
    root = writable(root);
    height = 0;
    var page = root;
    while (page instanceof InnerNode inner) {
      int at = inner.find(key);
      path[height] = inner;
      taken[height++] = at;
      page = inner.child(at);
      if (page.born <= epochs.newest()) {
        page = writable(page);
        inner.setChild(at, page);
      }
    }
    return (LeafNode) page;
  }

  private TreeNode writable(TreeNode page) {
    if (page.born > epochs.newest()) {
      return page;
    }
    epochs.replaced(page.born, page.bytes());
    var copy = page.copy(epochs.now());
    last = page == last ? (LeafNode) copy : last;
    return copy;
  }

  /// Splits a leaf that has one pair too many. A key appended at the right edge moves alone to the
  /// new leaf.
  private void split(LeafNode leaf, boolean appended) {
    int cut = appended && leaf == last ? order : leaf.size() - least;
    var right = part(leaf, cut, leaf.size());
    leaf.keep(0, cut, heap.segments());
    last = leaf == last ? right : last;
    raise(separator(leaf, right), right, leaf);
  }

  /// A new leaf of full capacity with the pairs `from` to `to` (exclusive) of `other`.
  private LeafNode part(LeafNode other, int from, int to) {
    var part = new LeafNode(epochs.now(), order + 1);
    part.take(other, from, to, heap.segments());
    bytes += part.bytes();
    return part;
  }

  /// The shortest key above all keys of `left` and not above those of `right`.
  private Bytes separator(LeafNode left, LeafNode right) {
    var segments = heap.segments();
    var next = PairHeap.key(segments, right.reference(0));
    int common = KeyPrefix.common(PairHeap.key(segments, left.reference(left.size() - 1)), next);
    return Bytes.wrap(next.slice(0, common + 1).toArray());
  }

  /// Inserts a new child into the parent of the node at `height`, and splits each parent that
  /// becomes too large.
  private void raise(Bytes firstSeparator, TreeNode firstRight, TreeNode firstLeft) {
    var separator = firstSeparator;
    var right = firstRight;
    var left = firstLeft;
    boolean edge = right == last;
    while (height > 0) {
      var parent = path[--height];
      edge = edge && taken[height] == parent.size() - 1;
      parent.insert(taken[height] + 1, separator, right);
      if (parent.size() <= order) {
        return;
      }
      int cut = edge ? order - 1 : parent.size() - least;
      var half = new InnerNode(epochs.now(), order);
      half.take(parent, cut, parent.size());
      parent.cut(cut);
      bytes += half.bytes();
      separator = half.separator(0);
      right = half;
      left = parent;
    }
    var above = new InnerNode(epochs.now(), order);
    above.insert(0, Bytes.EMPTY, left);
    above.insert(1, separator, right);
    bytes += above.bytes();
    root = above;
  }

  /// Merges a leaf with too few pairs with its neighbour, or moves pairs between them. The leaf is
  /// at the end of the path.
  private void refill(LeafNode leaf) {
    var parent = path[height - 1];
    int at = taken[height - 1];
    int leftAt = at > 0 ? at - 1 : at;
    var left = (LeafNode) beside(parent, leftAt, at, leaf);
    var right = (LeafNode) beside(parent, leftAt + 1, at, leaf);
    int total = left.size() + right.size();
    if (total <= order) {
      append(left, right, right.size());
      bytes -= right.bytes();
      last = right == last ? left : last;
      parent.remove(leftAt + 1);
      shrink();
      return;
    }
    int half = total / 2;
    if (left.size() < half) {
      int moved = half - left.size();
      append(left, right, moved);
      right.keep(moved, right.size(), heap.segments());
    } else {
      var joined = part(left, half, left.size());
      append(joined, right, right.size());
      left.keep(0, half, heap.segments());
      bytes -= right.bytes();
      last = right == last ? joined : last;
      right = joined;
      parent.setChild(leftAt + 1, right);
    }
    parent.setSeparator(leftAt + 1, separator(left, right));
  }

  /// Appends the first `many` pairs of `right` to `left`.
  private void append(LeafNode left, LeafNode right, int many) {
    bytes -= left.bytes();
    left.makeRoom(order + 1);
    left.take(right, 0, many, heap.segments());
    bytes += left.bytes();
  }

  /// The child of `parent` at `at`, made writable. `known` is the writable child at `knownAt`.
  private TreeNode beside(InnerNode parent, int at, int knownAt, TreeNode known) {
    if (at == knownAt) {
      return known;
    }
    var page = writable(parent.child(at));
    parent.setChild(at, page);
    return page;
  }

  /// Does for the inner nodes of the path what [#refill] does for a leaf.
  private void shrink() {
    while (height > 1 && path[height - 1].size() < least) {
      var page = path[--height];
      var parent = path[height - 1];
      int at = taken[height - 1];
      int leftAt = at > 0 ? at - 1 : at;
      var left = (InnerNode) beside(parent, leftAt, at, page);
      var right = (InnerNode) beside(parent, leftAt + 1, at, page);
      right.setSeparator(0, parent.separator(leftAt + 1));
      int total = left.size() + right.size();
      if (total <= order) {
        left.take(right, 0, right.size());
        parent.remove(leftAt + 1);
        bytes -= right.bytes();
        continue;
      }
      int half = total / 2;
      var even = new InnerNode(epochs.now(), order);
      if (left.size() < half) {
        int moved = half - left.size();
        left.take(right, 0, moved);
        even.take(right, moved, right.size());
      } else {
        even.take(left, half, left.size());
        even.take(right, 0, right.size());
        left.cut(half);
      }
      parent.setChild(leftAt + 1, even);
      parent.setSeparator(leftAt + 1, even.separator(0));
      return;
    }
    if (root instanceof InnerNode top && top.size() == 1) {
      bytes -= top.bytes();
      root = top.child(0);
    }
  }
}
