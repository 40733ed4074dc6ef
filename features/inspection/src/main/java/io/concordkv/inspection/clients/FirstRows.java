package io.concordkv.inspection.clients;

import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/// One page of rows that arrive in any order. It holds only the rows of the page.
final class FirstRows<T> {
  /// Limit of a page, and its default size.
  static final int MAX_ROWS = 1000;

  private final Comparator<T> order;
  private final @Nullable T after;
  private final int limit;

  /// The last row of the page is at the head.
  private final PriorityQueue<T> rows;

  private boolean more;

  /// @param order tells all rows apart
  /// @param after the last row of the previous page; null for the first page
  /// @param limit as in a request
  FirstRows(Comparator<T> order, @Nullable T after, int limit) {
    this.order = order;
    this.after = after;
    this.limit = limit <= 0 ? MAX_ROWS : Math.min(limit, MAX_ROWS);
    rows = new PriorityQueue<>(order.reversed());
  }

  void add(T row) {
    if (after != null && order.compare(row, after) <= 0) {
      return;
    }
    if (rows.size() == limit) {
      more = true;
      if (order.compare(row, rows.element()) >= 0) {
        return;
      }
      rows.remove();
    }
    rows.add(row);
  }

  List<T> rows() {
    return rows.stream().sorted(order).toList();
  }

  /// Whether rows follow the page.
  boolean more() {
    return more;
  }
}
