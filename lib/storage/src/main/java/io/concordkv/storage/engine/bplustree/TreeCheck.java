package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.bplustree.page.PageFormat;
import io.concordkv.storage.engine.bplustree.page.TreePage;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/// Checks the invariants of a tree: the order of its keys, the depth of its leaves, the fill of its
/// pages, its counts, and that no two pages share a unit. The fill is checked only for pages
/// written since the file was opened, because the options may have been different before.
final class TreeCheck {
  private final CheckpointTree tree;
  private final @Nullable BPlusTreeOptions options;
  private final BitSet units = new BitSet();

  /// The previous key, or null before the first one.
  private @Nullable Bytes last;

  /// The number of key-value pairs so far.
  private long count;

  /// Their size.
  private long pairBytes;

  private TreeCheck(CheckpointTree tree, @Nullable BPlusTreeOptions options) {
    this.tree = tree;
    this.options = options;
  }

  /// Returns the number of units that the pages use.
  ///
  /// @param options null to skip the check of the fill
  static int check(CheckpointTree tree, @Nullable BPlusTreeOptions options) {
    var check = new TreeCheck(tree, options);
    var head = tree.head;
    check.take(head.space());
    if (!tree.isEmpty()) {
      var root = tree.file.read(head.root(), head.rootGeneration(), PageFormat.ON_ANY_LEVEL);
      check.walk(root, Bytes.EMPTY, null, true);
    }
    Check.that(
        check.count == head.count(),
        "the tree has %d pairs as in its header, not %d",
        head.count(),
        check.count);
    Check.that(check.pairBytes == head.pairBytes(), "the size of all pairs matches the header");
    return check.units.cardinality();
  }

  private void walk(TreePage page, Bytes low, @Nullable Bytes end, boolean root) {
    take(page.place);
    Check.that(page.count >= (page.isLeaf() ? 1 : 2), "a page has enough cells");
    if (options != null && page.generation > tree.file.found) {
      fill(page, options, root);
    }
    for (int i = 0; i < page.count; i++) {
      if (page.isLeaf()) {
        pair(page, i, low, end);
      } else {
        var from = i == 0 ? low : page.key(i);
        var to = i + 1 == page.count ? end : page.key(i + 1);
        boolean ascend = to == null || from.compareTo(to) < 0;
        Check.that(ascend && from.compareTo(low) >= 0, "the keys of a branch ascend");
        var child = tree.file.read(page.childPlace(i), page.childGeneration(i), page.level - 1);
        walk(child, from, to, false);
      }
    }
  }

  private void fill(TreePage page, BPlusTreeOptions options, boolean root) {
    int order = options.order();
    Check.that(page.count <= order, "a page of %d cells has the order %d", page.count, order);
    boolean filled = root || 8 * page.count >= order || page.data.length >= least(page, options);
    Check.that(filled, "page %d is not underfull: it has %d bytes", page.place, page.data.length);
  }

  private void pair(TreePage leaf, int index, Bytes low, @Nullable Bytes end) {
    var key = leaf.key(index);
    boolean inside = key.compareTo(low) >= 0 && (end == null || key.compareTo(end) < 0);
    Check.that(inside, "a key lies within the bounds of its branches");
    Check.that(last == null || last.compareTo(key) < 0, "the keys of a tree ascend");
    Check.that(leaf.find(key) == index, "a search finds each key at its index");
    last = key;
    count++;
    pairBytes += key.length() + leaf.valueLength(index);
    if (leaf.isLarge(index)) {
      take(leaf.largePlace(index));
      var large =
          tree.file.read(
              leaf.largePlace(index), leaf.largeGeneration(index), PageFormat.OF_A_VALUE);
      Check.that(
          large.content().length() == leaf.valueLength(index),
          "a large value has the length stored in its leaf");
    }
  }

  /// The minimum size of a page in bytes. A page beside a large pair may be nearly empty.
  private int least(TreePage page, BPlusTreeOptions options) {
    int capacity = (page.isLeaf() ? 1 : options.branchUnits()) * tree.file.unitBytes;
    int largest = 0;
    for (int i = 0; i < page.count; i++) {
      largest = Math.max(largest, page.keyLength(i));
      largest = Math.max(largest, page.isLeaf() ? page.valueLength(i) : 0);
    }
    return largest > capacity / 16 ? 0 : capacity / 8;
  }

  private void take(long place) {
    if (place == PageFormat.NOWHERE) {
      return;
    }
    Check.that(tree.file.space.contains(place), "the units of a page are marked as used");
    int unit = (int) PageFormat.unit(place);
    int next = units.nextSetBit(unit);
    boolean alone = next < 0 || next >= unit + PageFormat.units(place);
    Check.that(alone, "no unit belongs to two pages");
    units.set(unit, unit + PageFormat.units(place));
  }
}
