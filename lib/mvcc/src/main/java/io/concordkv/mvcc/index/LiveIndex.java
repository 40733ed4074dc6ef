package io.concordkv.mvcc.index;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.SortedKeys;
import io.concordkv.mvcc.Span;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The live keys in order, each with its metadata but without its value. The index is an
/// order-statistic B+Tree with compact pages: keys and numbers are in arrays, without an object for
/// each key.
///
/// [#freeze()] takes O(1). Each page carries the epoch of its creation. After a freeze, the first
/// write to a page of an older epoch copies it.
///
/// Owned by one event loop. The result of [#freeze()] can be read on any thread.
public final class LiveIndex {
  /// The memory for a key beyond its length, in pages that are two thirds full.
  public static final int KEY_BYTES = 90;

  /// Fewer keys than this are removed one by one.
  private static final int FEW = 16;

  private final int capacity;

  /// The number of freezes. A page of an earlier epoch may be shared, so a change copies it first.
  private long epoch;

  /// The root page of the current version.
  private LivePage root;

  /// The slots from the root to a leaf, as the last search has found them.
  private int[] path = new int[4];

  /// The leaf at the end of [#path], and its slot; null after a change.
  private @Nullable LiveLeaf sought;

  /// The slot of the last sought key in `sought`. It is negative if the key is absent.
  private int soughtSlot;

  /// The number of searches from the root.
  long searches;

  /// @param capacity the maximum number of keys or children in a page
  public LiveIndex(int capacity) {
    this.capacity = capacity;
    root = new LiveLeaf(0, capacity);
  }

  public long size() {
    return root.count();
  }

  /// The approximate size in memory.
  public long memoryBytes() {
    return root.count() * KEY_BYTES + root.keyBytes();
  }

  /// A view for immediate reads, valid until the next change. Only for the loop.
  public LiveView now() {
    return new LiveView(root, this);
  }

  /// A view that never changes.
  public LiveView freeze() {
    epoch++;
    return new LiveView(root, null);
  }

  public @Nullable LiveEntry find(Bytes key) {
    return seek(key);
  }

  /// Sets an entry. Ascending keys, as those of a start, need one comparison each.
  public void put(LiveEntry entry) {
    if (!seekEnd(entry.key())) {
      var _ = locate(entry.key());
    }
    putAtPath(entry);
  }

  /// Returns the entry of `key`, or null. It keeps the place of `key`, so that the estimate, the
  /// conditions and the put of a transaction share one search.
  public @Nullable LiveEntry seek(Bytes key) {
    var leaf = locate(key);
    return soughtSlot < 0 ? null : leaf.entry(soughtSlot);
  }

  private LiveLeaf locate(Bytes key) {
    if (sought != null && sought.isPlaceOf(key, soughtSlot)) {
      return sought;
    }
    searches++;
    int depth = 0;
    var page = root;
    for (; page instanceof LiveBranch branch; depth++) {
      page = branch.child(step(depth, branch.slot(key)));
    }
    sought = (LiveLeaf) page;
    soughtSlot = step(depth, sought.find(key));
    return sought;
  }

  /// Sets the path to the end of the index. Returns whether `key` is above all others.
  private boolean seekEnd(Bytes key) {
    int depth = 0;
    var page = root;
    for (; page instanceof LiveBranch branch; depth++) {
      page = branch.child(step(depth, branch.size - 1));
    }
    var leaf = (LiveLeaf) page;
    var _ = step(depth, -1 - leaf.size);
    sought = null;
    return leaf.size > 0 && LivePage.compare(leaf.key(leaf.size - 1), key) < 0;
  }

  private int step(int depth, int slot) {
    if (depth == path.length) {
      path = Arrays.copyOf(path, 2 * depth);
    }
    path[depth] = slot;
    return slot;
  }

  /// Sets the entry for the key of the last [#seek], which it usually finds without a search.
  public void putSought(LiveEntry entry) {
    var _ = locate(entry.key());
    putAtPath(entry);
  }

  private void putAtPath(LiveEntry entry) {
    sought = null;
    root = root.owned(epoch);
    var right = root.put(entry, path, 0, epoch);
    if (right != null) {
      root = LiveBranch.of(root, right, epoch, capacity);
    }
  }

  public void remove(Bytes key) {
    if (find(key) == null) {
      return;
    }
    root = root.owned(epoch);
    root.remove(key, epoch);
    shrink();
  }

  /// Removes all keys in `span`. The cost depends on the height of the index, not on their number.
  public void removeAll(Span span) {
    if (!span.isEmpty()) {
      root = root.owned(epoch);
      root.removeRange(span.key(), span.upper(), epoch);
      shrink();
    }
  }

  /// Removes `keys`, all of which must exist. Neighbours are removed together.
  public void removeAll(SortedKeys keys) {
    removeAll(keys, 0, keys.size());
  }

  private void removeAll(SortedKeys keys, int from, int to) {
    int size = to - from;
    if (size < FEW) {
      for (int at = from; at < to; at++) {
        remove(keys.get(at));
      }
      return;
    }
    var span = new Span(keys.get(from), keys.get(to - 1).successor());
    if (now().count(span) == size) {
      removeAll(span);
    } else {
      int middle = (from + to) >>> 1;
      removeAll(keys, from, middle);
      removeAll(keys, middle, to);
    }
  }

  /// Completes a removal.
  private void shrink() {
    sought = null;
    while (root instanceof LiveBranch branch && branch.size <= 1) {
      root = branch.size == 0 ? new LiveLeaf(epoch, capacity) : branch.child(0);
    }
  }
}
