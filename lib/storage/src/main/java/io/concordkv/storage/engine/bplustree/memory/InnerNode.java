package io.concordkv.storage.engine.bplustree.memory;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.memory.KeyPrefix;
import java.util.Arrays;

/// A node with child nodes. Child `i` has the keys from separator `i` (inclusive) to separator `i +
/// 1`; the first separator is not used. As in a [LeafNode], the stored prefixes omit the bytes that
/// all separators have in common.
final class InnerNode extends TreeNode {
  private static final byte[] NONE = new byte[0];

  private final TreeNode[] children;
  private final Bytes[] separators;
  private final long[] prefixes;

  /// The prefix that all separators share.
  private byte[] common = NONE;

  /// The number of children.
  private int size;

  InnerNode(long born, int order) {
    super(born);
    children = new TreeNode[order + 1];
    separators = new Bytes[order + 1];
    prefixes = new long[order + 1];
  }

  @Override
  InnerNode copy(long now) {
    var copy = new InnerNode(now, children.length - 1);
    copy.take(this, 0, size);
    return copy;
  }

  @Override
  int size() {
    return size;
  }

  TreeNode child(int at) {
    return children[at];
  }

  Bytes separator(int at) {
    return separators[at];
  }

  void setChild(int at, TreeNode child) {
    children[at] = child;
  }

  void setSeparator(int at, Bytes separator) {
    separators[at] = separator;
    if (at > 0 && KeyPrefix.compareStart(common, separator) != 0) {
      share(KeyPrefix.common(Bytes.wrap(common), separator), separator);
    }
    // The first separator is not used: it counts as the lowest.
    prefixes[at] = at == 0 ? Long.MIN_VALUE : KeyPrefix.of(separator, common.length);
    keepDistinguishable();
  }

  /// The index of the child for `key`.
  int find(Bytes key) {
    int side = KeyPrefix.compareStart(common, key);
    if (side != 0) {
      return side < 0 ? 0 : size - 1;
    }
    long prefix = KeyPrefix.of(key, common.length);
    int low = Math.max(0, KeyPrefix.below(prefixes, size, prefix) - 1);
    int high = low;
    while (high + 1 < size && prefixes[high + 1] == prefix) {
      high++;
    }
    // The prefixes usually differ, so one child is left.
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (separators[middle].compareTo(key) <= 0) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  void insert(int at, Bytes separator, TreeNode child) {
    System.arraycopy(children, at, children, at + 1, size - at);
    System.arraycopy(separators, at, separators, at + 1, size - at);
    System.arraycopy(prefixes, at, prefixes, at + 1, size - at);
    children[at] = child;
    size++;
    setSeparator(at, separator);
  }

  void remove(int at) {
    System.arraycopy(children, at + 1, children, at, size - at - 1);
    System.arraycopy(separators, at + 1, separators, at, size - at - 1);
    System.arraycopy(prefixes, at + 1, prefixes, at, size - at - 1);
    forget(size - 1);
    keepDistinguishable();
  }

  /// Appends the children `from` to `to` (exclusive) of `other`.
  void take(InnerNode other, int from, int to) {
    System.arraycopy(other.children, from, children, size, to - from);
    System.arraycopy(other.separators, from, separators, size, to - from);
    System.arraycopy(other.prefixes, from, prefixes, size, to - from);
    size += to - from;
    prefixes[0] = Long.MIN_VALUE;
    shareAll();
  }

  /// Removes all children from `from` on.
  void cut(int from) {
    forget(from);
    shareAll();
  }

  /// Recomputes the prefixes if all of them are equal.
  private void keepDistinguishable() {
    if (size > 2 && prefixes[1] == prefixes[size - 1]) {
      shareAll();
    }
  }

  /// Omits as many common bytes as possible, so that the prefixes distinguish more separators.
  private void shareAll() {
    if (size > 1) {
      share(KeyPrefix.common(separators[1], separators[size - 1]), separators[1]);
    }
  }

  /// Sets the first `length` bytes of `separator` as the common bytes.
  private void share(int length, Bytes separator) {
    common = length == 0 ? NONE : separator.slice(0, length).toArray();
    for (int i = 1; i < size; i++) {
      prefixes[i] = KeyPrefix.of(separators[i], length);
    }
  }

  private void forget(int from) {
    Arrays.fill(children, from, size, null);
    Arrays.fill(separators, from, size, null);
    size = from;
  }

  /// Whether the prefixes match the separators, and differ if eight bytes suffice for that.
  boolean isValid() {
    for (int i = 1; i < size; i++) {
      if (KeyPrefix.compareStart(common, separators[i]) != 0
          || prefixes[i] != KeyPrefix.of(separators[i], common.length)) {
        return false;
      }
    }
    return size < 3
        || prefixes[1] != prefixes[size - 1]
        || common.length == KeyPrefix.common(separators[1], separators[size - 1]);
  }

  @Override
  long bytes() {
    return 64 + 64L * children.length;
  }
}
