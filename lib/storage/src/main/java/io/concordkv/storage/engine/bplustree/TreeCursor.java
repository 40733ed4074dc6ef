package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.bplustree.page.TreePage;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A scan of a tree without deltas above it. The end of the range is computed once for each leaf,
/// so a step only moves to the next cell.
final class TreeCursor implements Cursor {
  private final CheckpointTree tree;
  private final LeafWalk leaves;
  private final KeyRange range;
  private final boolean ascending;
  private final int step;
  private final @Nullable View owned;

  /// The current leaf, or null before the start and after the end.
  private @Nullable TreePage leaf;

  /// The position of the current key in that leaf.
  private int index;

  /// The last index of the leaf that belongs to the range.
  private int last;

  /// Whether the range may continue in the next leaf.
  private boolean goesOn;

  /// Whether the cursor has left its position before the first key.
  private boolean started;

  /// `owned` is closed with the cursor.
  TreeCursor(CheckpointTree tree, KeyRange range, Order order, @Nullable View owned) {
    this.tree = tree;
    this.range = range;
    this.ascending = order == Order.ASCENDING;
    this.step = ascending ? 1 : -1;
    this.owned = owned;
    leaves = new LeafWalk(tree);
    goesOn = !range.isEmpty();
  }

  @Override
  public boolean next() {
    if (index != last) {
      index += step;
      return true;
    }
    if (!goesOn) {
      return end();
    }
    return started ? enter(leaves.beside(ascending)) : start(ascending ? range.from() : range.to());
  }

  @Override
  public boolean seek(Bytes key) {
    if (!started) {
      return goesOn && start(within(key));
    }
    if (leaf == null) {
      return next();
    }
    int ahead = key.compareTo(key());
    Check.that(ascending ? ahead >= 0 : ahead <= 0, "a cursor cannot seek backwards");
    if (ahead == 0) {
      return true;
    }
    var bound = within(key);
    int near = first(leaf, bound);
    return isIn(leaf, near) ? enter(leaf, near) : start(bound);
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
  public void close() {
    started = true;
    end();
    if (owned != null) {
      owned.close();
    }
  }

  /// Goes to the first pair of the range behind `bound`; null is the end of the tree.
  private boolean start(@Nullable Bytes bound) {
    started = true;
    var page = leaves.to(bound);
    if (page == null) {
      return end();
    }
    int first = first(page, bound);
    return isIn(page, first) ? enter(page, first) : enter(leaves.beside(ascending));
  }

  private boolean enter(@Nullable TreePage page) {
    return page == null ? end() : enter(page, ascending ? 0 : page.count - 1);
  }

  private boolean enter(TreePage page, int first) {
    leaf = page;
    index = first;
    if (ascending) {
      int end = range.to() == null ? page.count : page.ceiling(range.to());
      last = end - 1;
      goesOn = end == page.count;
      return first <= last || end();
    }
    last = range.from().isEmpty() ? 0 : page.ceiling(range.from());
    goesOn = last == 0;
    return first >= last || end();
  }

  /// The index of the first pair behind `bound`; outside the page if it is in a neighbour.
  private int first(TreePage page, @Nullable Bytes bound) {
    int ceiling = bound == null ? page.count : page.ceiling(bound);
    return ascending ? ceiling : ceiling - 1;
  }

  private static boolean isIn(TreePage page, int first) {
    return first >= 0 && first < page.count;
  }

  /// The start of a scan at `key`: inclusive if ascending, exclusive if descending.
  private @Nullable Bytes within(Bytes key) {
    if (ascending) {
      return key.compareTo(range.from()) < 0 ? range.from() : key;
    }
    var to = range.to();
    return to != null && key.compareTo(to) >= 0 ? to : key.successor();
  }

  private boolean end() {
    leaf = null;
    index = last;
    goesOn = false;
    return false;
  }

  private TreePage leaf() {
    return Objects.requireNonNull(leaf);
  }
}
