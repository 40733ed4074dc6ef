package io.concordkv.embedded;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.access.SharedView;
import io.concordkv.embedded.access.ViewCursor;
import io.concordkv.embedded.files.MapCodecs;
import io.concordkv.embedded.lock.LockMode;
import io.concordkv.embedded.lock.LockScope;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.Map;
import java.util.NavigableSet;
import org.jspecify.annotations.Nullable;

/// Two-phase locking (Eswaran et al., CACM 1976): the transaction locks a key before it writes it,
/// and before it reads it if it is serializable. Each lock comes with the view at which it was
/// granted. So a read returns the locked value, even if the lock is lost at the same moment.
final class PessimisticControl implements ConcurrencyControl {
  private final ConcordDb db;
  private final Isolation isolation;
  private final long number;
  private final NavigableSet<Bytes> expected;

  /// The view of a transaction with [Isolation#SNAPSHOT], from its first read or lock on.
  private @Nullable SharedView snapshot;

  /// Whether the transaction may have locks that its end must release.
  private boolean locked;

  /// @param number the age of the transaction: a lower number is older
  /// @param expected keys that it will probably write, locked exclusively at their first read
  PessimisticControl(ConcordDb db, Isolation isolation, long number, NavigableSet<Bytes> expected) {
    this.db = db;
    this.isolation = isolation;
    this.number = number;
    this.expected = expected;
  }

  @Override
  public Isolation isolation() {
    return isolation;
  }

  @Override
  public @Nullable Bytes get(Bytes key, boolean forUpdate) {
    var content = forRead(key, forUpdate);
    try {
      return content.get(key);
    } finally {
      content.release();
    }
  }

  private SharedView forRead(Bytes key, boolean forUpdate) {
    boolean writes = forUpdate || expected.contains(key);
    return writes || isolation == Isolation.SERIALIZABLE
        ? lock(LockScope.key(writes ? LockMode.EXCLUSIVE : LockMode.SHARED, key))
        : unlocked();
  }

  @Override
  public Cursor scan(KeyRange range, Order order, boolean forUpdate) {
    boolean writes = forUpdate || expects(range);
    var content =
        writes || isolation == Isolation.SERIALIZABLE
            ? lock(LockScope.range(writes ? LockMode.EXCLUSIVE : LockMode.SHARED, range))
            : unlocked();
    return ViewCursor.over(content, range, order);
  }

  private boolean expects(KeyRange range) {
    var first = expected.ceiling(range.from());
    return first != null && range.contains(first);
  }

  @Override
  public SharedView peek() {
    return snapshot == null ? db.acquireView() : snapshot.retain();
  }

  @Override
  public void beforeWrite(Bytes key) {
    lock(LockScope.key(LockMode.EXCLUSIVE, key)).release();
  }

  @Override
  public void beforeDelete(KeyRange range) {
    lock(LockScope.range(LockMode.EXCLUSIVE, range)).release();
  }

  /// The view for a read without a lock. The caller must release it.
  private SharedView unlocked() {
    if (isolation != Isolation.SNAPSHOT) {
      return db.acquireView();
    }
    var view = snapshot;
    if (view == null) {
      view = db.acquireView();
      snapshot = view;
    }
    return view.retain();
  }

  /// Acquires a lock. Returns the view for reads under it, which the caller must release.
  private SharedView lock(LockScope scope) {
    locked = true;
    if (isolation != Isolation.SNAPSHOT) {
      return db.locks().acquire(number, scope, ValidationSet.NONE);
    }
    var view = snapshot;
    if (view == null) {
      view = db.locks().acquire(number, scope, ValidationSet.NONE);
      snapshot = view;
    } else {
      db.locks()
          .acquire(number, scope, new ValidationSet(view.sequence, scope.keys(), scope.ranges()))
          .release();
    }
    return view.retain();
  }

  @Override
  public void commit(WriteBatch batch, Map<Bytes, MapCodecs> codecs) {
    db.commits().commit(batch, ValidationSet.NONE, number, codecs);
    locked = false;
  }

  @Override
  public void end() {
    if (locked) {
      locked = false;
      db.locks().release(number);
    }
    var view = snapshot;
    if (view != null) {
      snapshot = null;
      view.release();
    }
    if (isolation == Isolation.SNAPSHOT) {
      db.transactionEnded();
    }
  }
}
