package io.concordkv.storage.engine.bplustree;

import static io.concordkv.storage.engine.bplustree.page.PageFormat.HEADER_BYTES;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.bplustree.page.PackedCells;
import io.concordkv.storage.engine.bplustree.page.PageCapacity;
import io.concordkv.storage.engine.bplustree.page.PageFormat;
import io.concordkv.storage.engine.bplustree.page.TreePage;
import java.util.ArrayList;
import java.util.List;

/// Builds a tree from left to right, from pairs and from complete subtrees of an older tree.
///
/// 1. On each level, cells are collected until they fill pages (see [PageCapacity]).
/// 2. Cells that exceed a page are split into pages of about equal size. At the right end pages are
///    filled completely, because ascending keys would otherwise leave them half empty.
/// 3. An unchanged subtree is attached by its reference, unless the cells that wait below its level
///    are too few for a page. In that case its pages are opened and merged with these cells.
/// 4. At the right end the last page is merged with its left neighbour in the same way if it has
///    too few cells.
///
/// A branch page stores for each child the lower bound of its keys; for the leftmost child that is
/// the empty key.
final class TreeBuilder {
  /// The number of pages of cells that may wait on a level.
  private static final int WAITING_PAGES = 4;

  /// The approximate number of pairs for which a leaf is sized.
  private static final int LEAF_PAIRS = 8;

  private final PageWriter writer;
  private final BPlusTreeOptions options;
  private final FreedPages dead;
  private final int largeBytes;
  private final List<PackedCells> levels = new ArrayList<>();

  /// The lower bound of the first waiting leaf.
  private Bytes low = Bytes.EMPTY;

  /// Whether the tree has a page to the left of the current one. Otherwise the lower bound is the
  /// empty key.
  private boolean anythingLeft;

  /// The number of key-value pairs in the new tree.
  private long count;

  /// Their size.
  private long pairBytes;

  /// The root of the new tree.
  record Root(long place, long generation) {
    static final Root NONE = new Root(PageFormat.NOWHERE, 0);
  }

  /// `count` and `pairBytes` are those of the older tree. They give a first estimate of the pair
  /// size.
  TreeBuilder(
      PageWriter writer, BPlusTreeOptions options, FreedPages dead, long count, long pairBytes) {
    this.writer = writer;
    this.options = options;
    this.dead = dead;
    this.count = count;
    this.pairBytes = pairBytes;
    largeBytes = largeBytes(options, writer.file().unitBytes);
    levels.add(new PackedCells(true));
  }

  /// The largest value in bytes that is stored in a leaf.
  static int largeBytes(BPlusTreeOptions options, int unitBytes) {
    return options.maxLeafUnits() * unitBytes / 4;
  }

  /// Sets the lower bound of the leaf from which the next pairs come.
  void enterLeaf(Bytes lowest) {
    if (levels.getFirst().count() == 0) {
      low = anythingLeft ? lowest : Bytes.EMPTY;
    }
  }

  void add(Bytes key, Bytes value) {
    count++;
    pairBytes += key.length() + value.length();
    if (value.length() > largeBytes) {
      levels.getFirst().addLarge(key, value.length(), writer.writeLarge(value), writer.generation);
    } else {
      levels.getFirst().add(key, value);
    }
    drain(0);
  }

  /// Copies a pair of an older leaf. A large value stays in its page.
  void add(TreePage leaf, int index) {
    levels.getFirst().add(leaf, index);
    drain(0);
  }

  /// Copies a pair of an older leaf whose large value has moved.
  void addMoved(TreePage leaf, int index, long place) {
    levels.getFirst().addLarge(leaf.key(index), leaf.valueLength(index), place, writer.generation);
    drain(0);
  }

  /// Removes a pair of the older tree.
  void drop(TreePage leaf, int index) {
    count--;
    pairBytes -= leaf.keyLength(index) + leaf.valueLength(index);
    if (leaf.isLarge(index)) {
      dead.add(leaf.largePlace(index), leaf.largeGeneration(index));
    }
  }

  /// Attaches a complete subtree whose root is on `level`. False if its pages must be opened
  /// instead.
  boolean attach(int level, Bytes lowest, long place, long generation) {
    for (int below = 0; below <= level && below < levels.size(); below++) {
      if (levels.get(below).count() > 0) {
        if (isUnderfull(below)) {
          return false;
        }
        emit(below, Fill.EVEN);
      }
    }
    level(level + 1).addChild(anythingLeft ? lowest : Bytes.EMPTY, place, generation);
    anythingLeft = true;
    drain(level + 1);
    return true;
  }

  /// Writes the remaining cells and returns the root.
  Root finish() {
    for (int level = 0; ; level++) {
      boolean top = isTop(level);
      var cells = level(level);
      if (top && level == 0 && cells.count() == 0) {
        return Root.NONE;
      }
      if (top && level > 0 && cells.count() == 1) {
        return new Root(cells.childPlace(0), cells.childGeneration(0));
      }
      if (cells.count() > 0) {
        while (!isTop(level) && isUnderfull(level)) {
          reopenLeftPage(level);
        }
        emit(level, Fill.RIGHT_END);
      }
    }
  }

  long count() {
    return count;
  }

  long pairBytes() {
    return pairBytes;
  }

  /// Whether no cells wait above `level`.
  private boolean isTop(int level) {
    for (int above = level + 1; above < levels.size(); above++) {
      if (levels.get(above).count() > 0) {
        return false;
      }
    }
    return true;
  }

  private PackedCells level(int level) {
    while (levels.size() <= level) {
      levels.add(new PackedCells(false));
    }
    return levels.get(level);
  }

  /// Whether the waiting cells are too few for a page.
  private boolean isUnderfull(int level) {
    var cells = levels.get(level);
    if (level > 0 && cells.count() < 2) {
      return true;
    }
    var room = room(level);
    return room.taken(cells, 0, cells.count()) < room.parts() / 4;
  }

  /// The capacity of a page for the cells that wait on `level`.
  private PageCapacity room(int level) {
    var cells = levels.get(level);
    int prefix = cells.commonPrefix(0, cells.count());
    int capacity = capacity(level);
    int bytes = Math.max(capacity / 2, capacity - HEADER_BYTES - prefix);
    return new PageCapacity(bytes, options.order(), prefix);
  }

  /// The maximum size of a page on `level` in bytes, except for larger single cells.
  private int capacity(int level) {
    int unit = writer.file().unitBytes;
    if (level > 0) {
      return options.branchUnits() * unit;
    }
    long wanted = count <= 0 ? 0 : LEAF_PAIRS * pairBytes / count;
    int units = 1;
    while (units * 2 <= options.maxLeafUnits() && (long) units * unit < wanted) {
      units *= 2;
    }
    return units * unit;
  }

  private void drain(int level) {
    var cells = levels.get(level);
    if (cells.roughBytes() > Math.max(cells.drainAt, (long) WAITING_PAGES * capacity(level))) {
      emit(level, Fill.FULL);
    }
  }

  private enum Fill {
    /// Writes full pages and keeps the rest.
    FULL,
    /// Writes all cells in pages of about equal size.
    EVEN,
    /// Writes all cells in full pages, with enough cells in the last one.
    RIGHT_END
  }

  private void emit(int level, Fill fill) {
    var cells = levels.get(level);
    var room = room(level);
    long full = room.parts();
    long rest = room.taken(cells, 0, cells.count());
    // A branch has at least two children.
    int least = level == 0 ? 1 : 2;
    int end = fill == Fill.FULL ? cells.count() - least : cells.count();
    int from = 0;
    while (fill == Fill.FULL ? end - from >= least && rest > 2 * full : from < end) {
      long pages = Math.ceilDiv(rest, full);
      boolean fillsUp =
          fill == Fill.FULL || (fill == Fill.RIGHT_END && pages > 1 && rest - full > full / 2);
      int to = pages == 1 ? end : room.cut(cells, from, fillsUp ? full : rest / pages);
      to = Math.min(end, Math.max(to, from + least));
      if (end - to > 0 && cells.count() - to < least) {
        to = to - from > least ? to - 1 : end;
      }
      writePage(level, cells, from, to);
      rest -= room.taken(cells, from, to);
      from = to;
      if (level == 0 && from < cells.count()) {
        low = cells.key(from).slice(0, cells.commonBytes(from - 1, from) + 1);
      }
    }
    cells.removeFirst(from);
    cells.drainAt = cells.roughBytes() + capacity(level);
  }

  private void writePage(int level, PackedCells cells, int from, int to) {
    int prefix = cells.commonPrefix(from, to);
    var page = cells.page(from, to, prefix);
    var lowest = level == 0 ? low : cells.key(from);
    int type = level == 0 ? PageFormat.LEAF : PageFormat.BRANCH;
    long place = writer.write(page, type, level, to - from, prefix);
    anythingLeft = true;
    level(level + 1).addChild(lowest, place, writer.generation);
    drain(level + 1);
  }

  /// Opens the page to the left of the waiting cells on `level` and puts its cells before them.
  private void reopenLeftPage(int level) {
    int above = level + 1;
    while (levels.get(above).count() == 0) {
      above++;
    }
    writer.flush();
    for (; above > level; above--) {
      var cells = levels.get(above);
      int last = cells.count() - 1;
      var lowest = cells.key(last);
      var page = writer.file().peek(cells.childPlace(last), cells.childGeneration(last), above - 1);
      dead.add(page.place, page.generation);
      cells.removeLast();
      var opened = new PackedCells(above == 1);
      for (int i = 0; i < page.count; i++) {
        opened.add(page, i);
      }
      if (above > 1) {
        opened = opened.withLow(lowest);
      }
      if (above - 1 == level) {
        opened.addAll(levels.get(level));
        if (level == 0) {
          low = lowest;
        }
      }
      levels.set(above - 1, opened);
    }
  }
}
