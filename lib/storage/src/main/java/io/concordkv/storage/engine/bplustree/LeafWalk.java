package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.bplustree.page.TreePage;
import org.jspecify.annotations.Nullable;

/// A walk over the leaves of a tree in both directions.
///
/// Leaves have no links to their neighbours: each rewritten leaf moves, so its neighbours would
/// have to be rewritten too. Instead the walk keeps the path from the root, whose pages are in
/// memory, and finds the next leaf there.
final class LeafWalk {
  private final CheckpointTree tree;

  /// The branch pages from the root to the leaf, and the index of the child taken in each.
  private TreePage[] way = new TreePage[0];

  /// The index of the current child at each depth.
  private int[] child = new int[0];

  /// Whether a page on the path could not be read.
  private boolean lost;

  LeafWalk(CheckpointTree tree) {
    this.tree = tree;
  }

  /// Goes to the leaf for `key`, or with null to the last leaf. Null if the tree is empty.
  @Nullable TreePage to(@Nullable Bytes key) {
    if (tree.isEmpty()) {
      return null;
    }
    lost = true;
    var top = tree.top();
    var page = top.page;
    if (way.length != page.level) {
      way = new TreePage[page.level];
      child = new int[page.level];
    }
    for (int depth = 0; !page.isLeaf(); depth++) {
      way[depth] = page;
      if (key == null) {
        child[depth] = page.count - 1;
      } else {
        child[depth] = depth == 0 ? top.childFor(key) : page.childFor(key);
      }
      page = child(depth);
    }
    lost = false;
    return page;
  }

  /// Goes to the next leaf, or with `behind` false to the previous one; null if there is none.
  @Nullable TreePage beside(boolean behind) {
    Check.that(!lost, "the walk stopped at a damaged page");
    int depth = way.length - 1;
    while (depth >= 0 && child[depth] == (behind ? way[depth].count - 1 : 0)) {
      depth--;
    }
    if (depth < 0) {
      return null;
    }
    lost = true;
    child[depth] += behind ? 1 : -1;
    var page = child(depth);
    while (!page.isLeaf()) {
      way[++depth] = page;
      child[depth] = behind ? 0 : page.count - 1;
      page = child(depth);
    }
    lost = false;
    return page;
  }

  private TreePage child(int depth) {
    return tree.child(way[depth], child[depth], way[depth].level > 1);
  }
}
