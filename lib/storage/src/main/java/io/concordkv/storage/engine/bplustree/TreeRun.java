package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.bplustree.page.TreePage;
import io.concordkv.storage.engine.run.SortedRun;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A walk over the pairs of a tree.
final class TreeRun implements SortedRun {
  private final CheckpointTree tree;
  private final LeafWalk leaves;

  /// The current leaf, or null if the walk has no position.
  private @Nullable TreePage leaf;

  /// The position of the current key in that leaf.
  private int index;

  TreeRun(CheckpointTree tree) {
    this.tree = tree;
    leaves = new LeafWalk(tree);
  }

  @Override
  public boolean valid() {
    return leaf != null;
  }

  @Override
  public void toCeiling(Bytes key) {
    if (leaf != null) {
      // The key is in the current leaf.
      int at = leaf.ceiling(key);
      if (at > 0 && at < leaf.count) {
        index = at;
        return;
      }
    }
    leaf = leaves.to(key);
    if (leaf != null) {
      index = leaf.ceiling(key);
      if (index == leaf.count) {
        nextLeaf();
      }
    }
  }

  @Override
  public void toLower(@Nullable Bytes key) {
    leaf = leaves.to(key);
    if (leaf != null) {
      index = (key == null ? leaf.count : leaf.ceiling(key)) - 1;
      if (index < 0) {
        previousLeaf();
      }
    }
  }

  @Override
  public void next() {
    if (++index == leaf().count) {
      nextLeaf();
    }
  }

  @Override
  public void previous() {
    if (--index < 0) {
      previousLeaf();
    }
  }

  @Override
  public Bytes key() {
    return leaf().key(index);
  }

  @Override
  public Bytes value() {
    return tree.file.value(leaf(), index, false);
  }

  @Override
  public boolean deletes() {
    return false;
  }

  private void nextLeaf() {
    leaf = leaves.beside(true);
    index = 0;
  }

  private void previousLeaf() {
    leaf = leaves.beside(false);
    index = leaf == null ? 0 : leaf.count - 1;
  }

  private TreePage leaf() {
    return Objects.requireNonNull(leaf);
  }
}
