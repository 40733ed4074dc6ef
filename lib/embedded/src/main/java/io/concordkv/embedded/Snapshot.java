package io.concordkv.embedded;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.embedded.access.SharedView;
import io.concordkv.embedded.access.ViewCursor;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// The content of a store at one moment. Several threads may read it at once. Reads never wait for
/// a writer, but may access the disk. A snapshot holds memory and files until it is closed. Close
/// it after its cursors and before the store.
public final class Snapshot implements AutoCloseable {
  private final SharedView content;
  private final AtomicBoolean closed = new AtomicBoolean();

  public Snapshot(SharedView content) {
    this.content = content;
  }

  public @Nullable Bytes get(Bytes key) {
    check();
    return content.view.get(key);
  }

  /// The values of `keys`, in their order; null for a missing key.
  public List<@Nullable Bytes> getAll(List<Bytes> keys) {
    check();
    return content.view.getAll(keys);
  }

  /// The pairs in `range`, in `order`. One thread uses and closes the cursor.
  public Cursor scan(KeyRange range, Order order) {
    check();
    return ViewCursor.of(content.view.scan(range, order));
  }

  /// The pairs with keys that start with `prefix`, ascending.
  public Cursor prefix(Bytes prefix) {
    return scan(KeyRange.prefix(prefix), Order.ASCENDING);
  }

  /// The number of pairs in `range`.
  public long count(KeyRange range) {
    check();
    return content.view.count(range);
  }

  /// The number of the last commit in this snapshot. It grows with every write to the store.
  public long sequence() {
    return content.sequence;
  }

  /// Does nothing if the snapshot is closed.
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      content.release();
    }
  }

  private void check() {
    Check.that(!closed.get(), "a closed snapshot cannot be read");
  }
}
