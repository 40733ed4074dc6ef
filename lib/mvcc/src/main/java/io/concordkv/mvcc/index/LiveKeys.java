package io.concordkv.mvcc.index;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.SortedKeys;
import io.concordkv.mvcc.Span;
import org.jspecify.annotations.Nullable;

/// The keys of a span in a frozen index. They need no memory of their own.
final class LiveKeys implements SortedKeys {
  /// A leaf with the position of its first key in the whole index.
  record Place(LiveLeaf leaf, long first) {
    boolean contains(long position) {
      return position >= first && position < first + leaf.size;
    }
  }

  private final LiveView view;
  private final long first;
  private final int size;

  /// The leaf of the last call, for calls in ascending order. Threads may replace it at any time.
  private @Nullable Place near;

  LiveKeys(LiveView view, Span span) {
    this.view = view;
    size = Math.toIntExact(view.count(span));
    first = view.rank(span.key());
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public Bytes get(int at) {
    long position = first + at;
    var place = near;
    if (place == null || !place.contains(position)) {
      place = view.place(position);
      near = place;
    }
    return Bytes.wrap(place.leaf.key((int) (position - place.first)));
  }

  @Override
  public int ceiling(Bytes key) {
    return Math.clamp(view.rank(key) - first, 0, size);
  }
}
