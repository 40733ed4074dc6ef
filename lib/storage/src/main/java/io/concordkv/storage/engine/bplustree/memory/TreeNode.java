package io.concordkv.storage.engine.bplustree.memory;

/// A node of the tree. A node that was created at or before the newest open epoch is never changed;
/// the tree continues with a copy.
abstract sealed class TreeNode permits LeafNode, InnerNode {
  final long born;

  TreeNode(long born) {
    this.born = born;
  }

  /// A copy that may be changed.
  abstract TreeNode copy(long now);

  /// The number of pairs or children.
  abstract int size();

  /// The approximate memory size.
  abstract long bytes();
}
