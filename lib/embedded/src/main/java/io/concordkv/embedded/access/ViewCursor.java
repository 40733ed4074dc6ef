package io.concordkv.embedded.access;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;

/// A cursor that releases its view when it is closed, and checks that it is on a pair.
public final class ViewCursor implements Cursor {
  private final Cursor cursor;
  private final Runnable onClose;
  private boolean positioned;
  private boolean closed;

  /// A cursor over `content`, which is released when the cursor is closed, or at once if the scan
  /// fails.
  public static Cursor over(SharedView content, KeyRange range, Order order) {
    boolean begun = false;
    try {
      var held = new ViewCursor(content.view.scan(range, order), content::release);
      begun = true;
      return held;
    } finally {
      if (!begun) {
        content.release();
      }
    }
  }

  /// The same cursor with the check, but without a view to release.
  public static Cursor of(Cursor cursor) {
    return new ViewCursor(cursor, () -> {});
  }

  private ViewCursor(Cursor cursor, Runnable onClose) {
    this.cursor = cursor;
    this.onClose = onClose;
  }

  static void checkPositioned(boolean stands) {
    if (!stands) {
      throw new IllegalStateException(
          "a cursor has a key and a value only after next() or seek() returned true");
    }
  }

  @Override
  public boolean next() {
    positioned = cursor.next();
    return positioned;
  }

  @Override
  public boolean seek(Bytes key) {
    positioned = cursor.seek(key);
    return positioned;
  }

  @Override
  public Bytes key() {
    checkPositioned(positioned);
    return cursor.key();
  }

  @Override
  public Bytes value() {
    checkPositioned(positioned);
    return cursor.value();
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      cursor.close();
      onClose.run();
    }
  }
}
