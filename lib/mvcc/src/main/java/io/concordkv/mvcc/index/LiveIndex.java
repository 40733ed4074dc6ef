package io.concordkv.mvcc.index;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.SortedKeys;
import io.concordkv.mvcc.Span;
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
  public static final int KEY_BYTES = 84;

  /// Fewer keys than this are removed one by one.
  private static final int FEW = 16;

  private final int capacity;
  private long epoch;
  private LivePage root;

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

  /// A view for immediate reads, valid until the next change.
  public LiveView now() {
    return new LiveView(root);
  }

  /// A view that never changes.
  public LiveView freeze() {
    epoch++;
    return new LiveView(root);
  }

  public @Nullable LiveEntry find(Bytes key) {
    return now().find(key);
  }

  public void put(LiveEntry entry) {
    root = root.owned(epoch);
    var right = root.put(entry, epoch);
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

  private void shrink() {
    while (root instanceof LiveBranch branch && branch.size <= 1) {
      root = branch.size == 0 ? new LiveLeaf(epoch, capacity) : branch.child(0);
    }
  }
}
