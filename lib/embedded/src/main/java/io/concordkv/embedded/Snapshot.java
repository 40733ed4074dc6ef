package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.access.SharedView;
import io.concordkv.embedded.access.ViewCursor;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// The content of a store at one moment. Several threads may read it at once. Reads never wait for
/// a writer, but may access the disk. A snapshot holds memory and files until it is closed or
/// garbage collected, and so does each of its cursors. A closed snapshot throws an
/// [IllegalStateException].
public final class Snapshot implements AutoCloseable {
  private final SharedView content;
  private final AtomicBoolean closed = new AtomicBoolean();

  private final Cleaner.Cleanable closer;

  /// The store of this snapshot, or null if it is unknown.
  private final @Nullable ConcordDb store;

  /// Internal: applications call [ConcordDb#snapshot()].
  @SuppressWarnings("exports")
  public Snapshot(SharedView content) {
    this(content, null);
  }

  Snapshot(SharedView content, @Nullable ConcordDb store) {
    this.content = content;
    this.store = store;
    closer = store == null ? content::release : content.whenUnreachable(this, content::release);
  }

  /// Whether `db` has made this snapshot.
  public boolean belongsTo(ConcordDb db) {
    return requireNonNull(db, "db").equals(store);
  }

  /// Returns the value that `key` had when the snapshot was taken, or null if it did not exist.
  public @Nullable Bytes get(Bytes key) {
    retain();
    try {
      return content.get(key);
    } finally {
      content.release();
    }
  }

  /// The values of `keys`, in their order; null for a missing key.
  public List<@Nullable Bytes> getAll(List<Bytes> keys) {
    retain();
    try {
      return content.getAll(keys);
    } finally {
      content.release();
    }
  }

  /// The pairs in `range`, in `order`. One thread uses and closes the cursor, which may outlive the
  /// snapshot.
  public Cursor scan(KeyRange range, Order order) {
    retain();
    return ViewCursor.over(content, range, order);
  }

  /// The pairs with keys that start with `prefix`, ascending.
  public Cursor prefix(Bytes prefix) {
    return scan(KeyRange.prefix(prefix), Order.ASCENDING);
  }

  /// The number of pairs in `range`.
  public long count(KeyRange range) {
    retain();
    try {
      return content.count(range);
    } finally {
      content.release();
    }
  }

  /// The number of the last commit in this snapshot. It grows with every write to the store.
  public long sequence() {
    return content.sequence;
  }

  /// Releases the snapshot. Its open cursors stay usable. Further calls do nothing.
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      closer.clean();
    }
  }

  /// The snapshot's view. The caller must release it.
  SharedView acquireView() {
    retain();
    return content;
  }

  /// Each read holds a reference of its own, since another thread may close the snapshot.
  private void retain() {
    content.ensureRunning();
    try {
      if (closed.get() || !content.tryRetain()) {
        throw new IllegalStateException("the snapshot is closed");
      }
    } finally {
      Reference.reachabilityFence(this);
    }
  }
}
