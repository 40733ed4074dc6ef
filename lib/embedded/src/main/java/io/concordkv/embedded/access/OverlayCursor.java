package io.concordkv.embedded.access;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.embedded.access.TransactionWrites.Change;
import io.concordkv.embedded.lock.KeyRangeSet;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import org.jspecify.annotations.Nullable;

/// A cursor over stored pairs with the uncommitted changes of a transaction on top. A change
/// without a value hides the stored pair, and so does a deleted range.
public final class OverlayCursor implements Cursor {
  private final Cursor below;
  private final Order order;
  private final TransactionWrites.Reader changes;
  private final KeyRangeSet deleted;

  /// The first change at or after the current position.
  private @Nullable Change pending;

  /// Whether the cursor has left its position before the first key.
  private boolean started;

  /// Whether the cursor over the stored keys has a current key.
  private boolean belowPositioned;

  /// The change at the current position; null if that is a stored pair.
  private @Nullable Change current;

  /// Whether this cursor has a current key.
  private boolean positioned;

  OverlayCursor(Cursor below, TransactionWrites.Reader changes, Order order) {
    this.below = below;
    this.changes = changes;
    this.order = order;
    deleted = changes.deletedRanges;
    pending = changes.next(null, true);
  }

  @Override
  public boolean next() {
    if (!started) {
      started = true;
      belowPositioned = skipDeleted(below.next());
    } else if (positioned) {
      step();
    }
    return settle();
  }

  @Override
  public boolean seek(Bytes key) {
    if (started && !positioned) {
      return false;
    }
    if (positioned) {
      int ahead = compare(key, key());
      Check.that(ahead >= 0, "a cursor does not seek backwards");
      if (ahead == 0) {
        return true;
      }
    }
    if (!started || (belowPositioned && compare(below.key(), key) < 0)) {
      belowPositioned = skipDeleted(below.seek(key));
    }
    started = true;
    if (pending != null && compare(pending.key(), key) < 0) {
      pending = changes.next(key, true);
    }
    return settle();
  }

  /// Leaves the current position.
  private void step() {
    var left = current;
    boolean both = left != null && belowPositioned && below.key().equals(left.key());
    if (left != null) {
      pending = changes.next(left.key(), false);
    }
    if (left == null || both) {
      belowPositioned = skipDeleted(below.next());
    }
  }

  /// Moves the cursor over stored pairs past the deleted ranges.
  private boolean skipDeleted(boolean found) {
    boolean there = found;
    for (var range = there ? deleted.rangeOf(below.key()) : null;
        range != null;
        range = there ? deleted.rangeOf(below.key()) : null) {
      there = seekPast(range);
    }
    return there;
  }

  /// Moves the cursor over stored pairs out of `range`.
  private boolean seekPast(KeyRange range) {
    var end = order == Order.ASCENDING ? range.to() : range.from();
    return end != null && below.seek(end) && (!range.contains(below.key()) || below.next());
  }

  /// Finds the next pair that is not deleted.
  private boolean settle() {
    Bytes firstDeleted = null;
    Bytes lastDeleted = null;
    while (true) {
      var first = pending;
      positioned = belowPositioned || first != null;
      boolean isOwn = first != null && (!belowPositioned || compare(first.key(), below.key()) <= 0);
      current = isOwn ? first : null;
      if (first == null || !isOwn || first.value().isPresent()) {
        break;
      }
      firstDeleted = firstDeleted == null ? first.key() : firstDeleted;
      lastDeleted = first.key();
      var gap = changes.gapAt(first.key());
      if (gap == null) {
        step();
      } else {
        skip(gap);
      }
    }
    if (firstDeleted != null && lastDeleted != null && !firstDeleted.equals(lastDeleted)) {
      changes.recordGap(
          order == Order.ASCENDING
              ? new KeyRange(firstDeleted, lastDeleted.successor())
              : new KeyRange(lastDeleted, firstDeleted.successor()));
    }
    return positioned;
  }

  private void skip(KeyRange gap) {
    boolean ascending = order == Order.ASCENDING;
    pending = changes.next(ascending ? gap.to() : gap.from(), ascending);
    if (belowPositioned && gap.contains(below.key())) {
      belowPositioned = skipDeleted(seekPast(gap));
    }
  }

  @Override
  public Bytes key() {
    ViewCursor.checkPositioned(positioned);
    var change = current;
    return change == null ? below.key() : change.key();
  }

  @Override
  public Bytes value() {
    ViewCursor.checkPositioned(positioned);
    var change = current;
    return change == null ? below.value() : change.value().orElseThrow();
  }

  @Override
  public void close() {
    changes.close();
    below.close();
  }

  private int compare(Bytes left, Bytes right) {
    return order == Order.ASCENDING ? left.compareTo(right) : right.compareTo(left);
  }
}
