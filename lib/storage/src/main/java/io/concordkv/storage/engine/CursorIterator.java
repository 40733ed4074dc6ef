package io.concordkv.storage.engine;

import io.concordkv.base.Bytes;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/// The remaining pairs of a cursor, which is closed after the last one.
final class CursorIterator implements Iterator<Map.Entry<Bytes, Bytes>> {
  private final Cursor cursor;

  /// The key-value pair that [#hasNext] has read ahead, or null.
  private Map.@Nullable Entry<Bytes, Bytes> next;

  /// Whether the cursor is exhausted and closed.
  private boolean ended;

  CursorIterator(Cursor cursor) {
    this.cursor = cursor;
  }

  @Override
  public boolean hasNext() {
    if (next == null && !ended) {
      if (cursor.next()) {
        next = Map.entry(cursor.key(), cursor.value());
      } else {
        ended = true;
        cursor.close();
      }
    }
    return next != null;
  }

  @Override
  public Map.Entry<Bytes, Bytes> next() {
    var pair = hasNext() ? next : null;
    if (pair == null) {
      throw new NoSuchElementException("the cursor is at its end");
    }
    next = null;
    return pair;
  }
}
