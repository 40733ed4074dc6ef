package io.concordkv.node.etcdfile;

import io.concordkv.base.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A bucket of a bbolt file that is written as a stream. A first pass over its rows determines the
/// pages, a second one writes them. Between the two, only the first key of each leaf is kept.
///
/// A leaf holds about 64 KiB, many pages together. Readers accept this, and it keeps the tree
/// small.
final class BoltBucket {
  private static final int LEAF_BYTES = 64 << 10;

  /// A row that can give its value later.
  interface Row {
    Bytes key();

    int valueBytes();

    Bytes value();
  }

  /// The rows in order of their keys; null at the end.
  interface Rows {
    @Nullable Row next();
  }

  /// @param page the id of the first page
  private record Leaf(Bytes key, long page, int pages, int rows) {}

  private record Branch(long page, int pages, List<BoltPage.Child> children) {}

  private final Supplier<Rows> source;
  private final List<Leaf> leaves = new ArrayList<>();
  private final List<Branch> branches = new ArrayList<>();

  /// The page of the bucket's root.
  private long root;

  /// The rows of the second pass, or null before it.
  private @Nullable Rows rows;

  /// The number of written leaves.
  private int written;

  BoltBucket(Supplier<Rows> source) {
    this.source = source;
  }

  /// A bucket of `rows`, which may have any order.
  static BoltBucket of(List<? extends Row> rows) {
    var sorted = rows.stream().sorted(Comparator.comparing(Row::key)).toList();
    return new BoltBucket(() -> {
      var left = sorted.iterator();
      return () -> left.hasNext() ? left.next() : null;
    });
  }

  /// Determines the pages from `first` on. Returns the id behind the last one.
  long layOut(long first) {
    var all = source.get();
    long next = first;
    Row row = all.next();
    do {
      var key = row == null ? Bytes.EMPTY : row.key();
      long bytes = BoltPage.HEADER_BYTES;
      int count = 0;
      while (row != null && (count == 0 || bytes + bytes(row) <= LEAF_BYTES)) {
        bytes += bytes(row);
        count++;
        row = all.next();
      }
      int pages = BoltPage.pages(bytes);
      leaves.add(new Leaf(key, next, pages, count));
      next += pages;
    } while (row != null);
    return layOutBranches(next);
  }

  private static long bytes(Row row) {
    return BoltPage.ELEMENT_BYTES + row.key().length() + (long) row.valueBytes();
  }

  private long layOutBranches(long first) {
    long next = first;
    var level = leaves.stream().map(leaf -> new BoltPage.Child(leaf.key, leaf.page)).toList();
    while (level.size() > 1) {
      var above = new ArrayList<BoltPage.Child>();
      for (int from = 0; from < level.size(); ) {
        int bytes = BoltPage.HEADER_BYTES;
        int to = from;
        // bbolt requires two children of each branch, so no single child may remain.
        while (to < level.size()
            && (to < from + 2 || bytes < LEAF_BYTES || to == level.size() - 1)) {
          bytes += BoltPage.ELEMENT_BYTES + level.get(to).key().length();
          to++;
        }
        var branch = new Branch(next, BoltPage.pages(bytes), level.subList(from, to));
        branches.add(branch);
        above.add(new BoltPage.Child(level.get(from).key(), next));
        next += branch.pages;
        from = to;
      }
      level = above;
    }
    root = level.getFirst().page();
    return next;
  }

  /// The id of the root page, after [#layOut].
  long root() {
    return root;
  }

  /// The next page with its overflow; null at the end.
  @Nullable Bytes next() {
    int index = written++;
    if (index < leaves.size()) {
      rows = rows == null ? source.get() : rows;
      return leaf(leaves.get(index), rows);
    }
    index -= leaves.size();
    if (index < branches.size()) {
      var branch = branches.get(index);
      return BoltPage.branch(branch.page, branch.pages, branch.children);
    }
    return null;
  }

  private static Bytes leaf(Leaf leaf, Rows rows) {
    var page = BoltPage.begin(leaf.page, BoltPage.LEAF, leaf.rows, leaf.pages);
    int data = BoltPage.HEADER_BYTES + leaf.rows * BoltPage.ELEMENT_BYTES;
    for (int i = 0; i < leaf.rows; i++) {
      var row = Objects.requireNonNull(rows.next(), "both passes have the same rows");
      data = put(page, i, data, 0, row.key(), row.value());
    }
    return BoltPage.finish(page);
  }

  /// Writes element `i` and its data, and returns the position behind the data.
  static int put(ByteBuffer page, int i, int data, int flags, Bytes key, Bytes value) {
    int element = BoltPage.HEADER_BYTES + i * BoltPage.ELEMENT_BYTES;
    page.putInt(element, flags)
        .putInt(element + 4, data - element)
        .putInt(element + 8, key.length())
        .putInt(element + 12, value.length());
    int end = data + BoltPage.put(page, data, key);
    return end + BoltPage.put(page, end, value);
  }
}
