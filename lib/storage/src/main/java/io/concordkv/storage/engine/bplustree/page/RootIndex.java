package io.concordkv.storage.engine.bplustree.page;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.memory.KeyPrefix;
import java.util.Arrays;

/// The root of a tree with a search index, since every search begins there.
///
/// The first key of each level is empty, so the stored root page has no common prefix, and the
/// heads of its other keys are often equal. This index removes the common prefix of the other keys
/// before it takes their heads.
public final class RootIndex {
  public final TreePage page;

  /// The common prefix of all keys but the first.
  private final byte[] common;

  /// The heads of all keys but the first.
  private final long[] heads;

  public RootIndex(TreePage page) {
    this.page = page;
    heads = new long[page.isLeaf() ? 0 : page.count - 1];
    if (heads.length == 0) {
      common = new byte[0];
      return;
    }
    var second = page.key(1);
    int shared = KeyPrefix.common(second, page.key(heads.length));
    common = Arrays.copyOf(second.toArray(), shared);
    for (int i = 0; i < heads.length; i++) {
      heads[i] = KeyPrefix.of(page.key(i + 1), shared);
    }
  }

  /// The index of the root's child for `key`.
  public int childFor(Bytes key) {
    int side = KeyPrefix.compareStart(common, key);
    if (side != 0) {
      return side < 0 ? 0 : heads.length;
    }
    long head = KeyPrefix.of(key, common.length);
    int child = KeyPrefix.below(heads, heads.length, head);
    return child < heads.length && heads[child] == head ? page.childFor(key) : child;
  }
}
