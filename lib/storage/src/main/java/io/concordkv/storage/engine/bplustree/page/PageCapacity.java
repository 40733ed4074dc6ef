package io.concordkv.storage.engine.bplustree.page;

/// The capacity of a page: at most `bytes` of cells and at most `order` cells.
///
/// One integer measure combines both limits. A page has `bytes * order` *parts*. A cell takes
/// `order` parts for each of its bytes, but at least `bytes` parts. So `order` small cells fill a
/// page, and so do fewer large ones.
///
/// @param prefix the length of the common key prefix, which the page stores once
public record PageCapacity(int bytes, int order, int prefix) {
  public long parts() {
    return (long) bytes * order;
  }

  /// The parts that the cells from `from` to `to` (exclusive) take.
  public long taken(PackedCells cells, int from, int to) {
    long taken = 0;
    for (int i = from; i < to; i++) {
      taken += taken(cells, i);
    }
    return taken;
  }

  /// The end (exclusive) of a page that begins with cell `from` and takes about `target` parts.
  public int cut(PackedCells cells, int from, long target) {
    int to = from;
    long taken = 0;
    while (to < cells.count()) {
      long next = taken(cells, to);
      if (taken + next > parts() || taken + next / 2 > target) {
        break;
      }
      taken += next;
      to++;
    }
    return to;
  }

  private long taken(PackedCells cells, int index) {
    return Math.max(bytes, (long) order * cells.cost(index, prefix));
  }
}
