package io.concordkv.embedded.access;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.embedded.lock.KeyRangeSet;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.Order;
import java.util.ArrayDeque;
import java.util.NavigableMap;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A cursor over stored pairs with the uncommitted changes of a transaction on top. A change
/// without a value hides the stored pair, and so does a deleted range.
public final class OverlayCursor implements Cursor {
  private final Cursor below;
  private final Order order;
  private final ArrayDeque<Change> pendingChanges = new ArrayDeque<>();
  private final KeyRangeSet deleted;
  private boolean started;
  private boolean belowPositioned;

  /// The change at the current position; null if that is a stored pair.
  private @Nullable Change current;

  private boolean positioned;

  private record Change(Bytes key, Optional<Bytes> value) {}

  /// @param changes in the range of `below`; later changes are not visible
  /// @param deleted the deleted ranges; must not change any more
  public OverlayCursor(
      Cursor below,
      NavigableMap<Bytes, Optional<Bytes>> changes,
      KeyRangeSet deleted,
      Order order) {
    this.below = below;
    this.deleted = deleted;
    this.order = order;
    var ordered = order == Order.ASCENDING ? changes : changes.descendingMap();
    ordered.forEach((key, value) -> pendingChanges.add(new Change(key, value)));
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
    while (!pendingChanges.isEmpty() && compare(pendingChanges.element().key, key) < 0) {
      pendingChanges.remove();
    }
    return settle();
  }

  /// Leaves the current position.
  private void step() {
    var left = current;
    boolean both = left != null && belowPositioned && below.key().equals(left.key);
    if (left != null) {
      pendingChanges.remove();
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
      var end = order == Order.ASCENDING ? range.to() : range.from();
      there = end != null && below.seek(end);
      if (there && range.contains(below.key())) {
        there = below.next();
      }
    }
    return there;
  }

  /// Finds the next pair that is not deleted.
  private boolean settle() {
    while (true) {
      var first = pendingChanges.peek();
      positioned = belowPositioned || first != null;
      boolean isOwn = first != null && (!belowPositioned || compare(first.key, below.key()) <= 0);
      current = isOwn ? first : null;
      if (!positioned || !isOwn || first.value.isPresent()) {
        return positioned;
      }
      step();
    }
  }

  @Override
  public Bytes key() {
    ViewCursor.checkPositioned(positioned);
    var change = current;
    return change == null ? below.key() : change.key;
  }

  @Override
  public Bytes value() {
    ViewCursor.checkPositioned(positioned);
    var change = current;
    return change == null ? below.value() : change.value.orElseThrow();
  }

  @Override
  public void close() {
    below.close();
  }

  private int compare(Bytes left, Bytes right) {
    return order == Order.ASCENDING ? left.compareTo(right) : right.compareTo(left);
  }
}
