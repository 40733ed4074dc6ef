package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A position in a [PackedMap]: a leaf in the state in which the walk reached it, and the
/// separators around it.
final class PackedWalk implements VersionedRun {
  private final PackedMap map;
  private final Arena arena;
  private final long sequence;

  /// The current leaf, or null if the walk has no position.
  private @Nullable PackedLeaf leaf;

  /// The slots of that leaf in the order of their keys, when the walk reached it.
  private byte[] order = new byte[1];

  /// The number of those slots.
  private int count;

  /// The current position in `order`.
  private int place;

  /// The version of the current key that the walk's sequence number sees.
  private int version;

  /// The first key behind the leaf; null if there is none.
  private @Nullable Bytes above;

  /// The lower bound of the leaf; null for the first leaf.
  private @Nullable Bytes below;

  PackedWalk(PackedMap map, long sequence) {
    this.map = map;
    this.arena = map.arena;
    this.sequence = sequence;
  }

  @Override
  public boolean valid() {
    return leaf != null;
  }

  @Override
  public void toCeiling(Bytes key) {
    enter(key, false);
    int found = current().place(order, key);
    place = found < 0 ? ~found : found;
    forwardToVisible();
  }

  @Override
  public void toLower(@Nullable Bytes key) {
    enter(key, true);
    if (key == null) {
      place = count - 1;
    } else {
      int found = current().place(order, key);
      place = (found < 0 ? ~found : found) - 1;
    }
    backToVisible();
  }

  @Override
  public void next() {
    place++;
    forwardToVisible();
  }

  @Override
  public void previous() {
    place--;
    backToVisible();
  }

  @Override
  public Bytes key() {
    return arena.key(version);
  }

  @Override
  public @Nullable Bytes value() {
    return arena.value(version);
  }

  @Override
  public long sequence() {
    return arena.sequence(version);
  }

  /// Goes to the leaf for `key`, or with `lower` to the leaf for the keys just below it. Null is
  /// the end of the map.
  private void enter(@Nullable Bytes key, boolean lower) {
    above = null;
    below = null;
    var page = map.root();
    while (page instanceof PackedInner inner) {
      int last = inner.size() - 1;
      int child = key == null ? last : lower ? inner.findBelow(key) : inner.find(key);
      if (child > 0) {
        below = inner.separator(child);
      }
      if (child < last) {
        above = inner.separator(child + 1);
      }
      page = inner.child(child);
    }
    leaf = (PackedLeaf) page;
    order = current().order();
    count = order.length;
  }

  private void forwardToVisible() {
    while (true) {
      for (; place < count; place++) {
        version = arena.visible(current().newest(order[place]), sequence);
        if (version != Arena.NONE) {
          return;
        }
      }
      var next = above;
      if (next == null) {
        leaf = null;
        return;
      }
      enter(next, false);
      int found = current().place(order, next);
      place = found < 0 ? ~found : found;
    }
  }

  private void backToVisible() {
    while (true) {
      for (; place >= 0; place--) {
        version = arena.visible(current().newest(order[place]), sequence);
        if (version != Arena.NONE) {
          return;
        }
      }
      var end = below;
      if (end == null) {
        leaf = null;
        return;
      }
      enter(end, true);
      int found = current().place(order, end);
      place = (found < 0 ? ~found : found) - 1;
    }
  }

  private PackedLeaf current() {
    return Objects.requireNonNull(leaf);
  }
}
