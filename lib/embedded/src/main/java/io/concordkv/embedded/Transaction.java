package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.access.LoopCalls;
import io.concordkv.embedded.access.SharedView;
import io.concordkv.embedded.access.TransactionWrites;
import io.concordkv.embedded.access.ViewCursor;
import io.concordkv.embedded.files.MapCodecs;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.lang.ref.Cleaner;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Reads and writes that take effect together or not at all. The writes stay here until
/// [#commit()]. A conflict with another transaction throws a [ConflictException]. [Control] and
/// [Isolation] describe when that happens and which calls wait. Calls from several threads run one
/// after the other. After its end, a transaction and its cursors throw an [IllegalStateException].
///
/// A pessimistic transaction holds locks until it has committed or is closed, so always close it:
///
/// ```java
/// try (var tx = db.begin(Isolation.SERIALIZABLE, Control.PESSIMISTIC)) {
///   var stock = tx.getForUpdate(Bytes.of("stock"));
///   tx.put(Bytes.of("stock"), oneLess(stock));
///   tx.put(Bytes.of("order/17"), Bytes.of("1 piece"));
///   tx.commit();
/// }
/// ```
public final class Transaction implements AutoCloseable {
  private final ConcordDb store;
  private final ConcurrencyControl control;
  private final LoopCalls calls;
  private final TransactionWrites writes = new TransactionWrites();

  /// Ends the transaction once: at its close, or when it has become unreachable.
  private Cleaner.Cleanable ending;

  /// A task for each open cursor, which closes it.
  private final Set<Runnable> cursors = ConcurrentHashMap.newKeySet();

  /// The codecs of the named maps that this transaction has put entries into, by key prefix.
  final Map<Bytes, MapCodecs> codecs = new TreeMap<>();

  /// The committed batch, whose mark is the commit's number, or null.
  private @Nullable WriteBatch committed;

  /// Whether the transaction has ended.
  private boolean over;

  Transaction(ConcordDb store, ConcurrencyControl control, LoopCalls calls) {
    this.store = store;
    this.calls = calls;
    this.control = control;
    ending = control::end;
  }

  /// Lets the garbage collector end the transaction if the program drops it and all its cursors.
  Transaction endWhenUnreachable() {
    ending = calls.whenUnreachable(writes, control::end);
    return this;
  }

  /// Whether `db` has begun this transaction.
  public boolean belongsTo(ConcordDb db) {
    return requireNonNull(db, "db").equals(store);
  }

  /// Returns the value of `key`, or null if it does not exist. The read sees this transaction's own
  /// writes; [Isolation] determines which other commits it sees.
  public @Nullable Bytes get(Bytes key) {
    return read(key, false);
  }

  /// Returns the value of a key whose new value depends on the old one: no other transaction writes
  /// it until this one ends. A pessimistic transaction locks the key. The commit of an optimistic
  /// one conflicts if the key was written meanwhile, unless it writes nothing. Throws an
  /// [IllegalStateException] in an optimistic transaction with [Isolation#READ_COMMITTED], which
  /// cannot guarantee this.
  public @Nullable Bytes getForUpdate(Bytes key) {
    return read(key, true);
  }

  /// Locks and checks for conflicts keep a key after the call, when the caller may reuse its array.
  static Bytes copyOf(Bytes key) {
    return Bytes.wrap(requireNonNull(key, "key").toArray());
  }

  private synchronized @Nullable Bytes read(Bytes given, boolean forUpdate) {
    var key = copyOf(given);
    check();
    var own = writes.get(key);
    return own != null ? own.orElse(null) : control.get(key, forUpdate);
  }

  /// Buffers a copy of the key and value until [#commit()]. A pessimistic transaction first locks
  /// the key.
  ///
  /// @throws ConflictException if the write conflicts with another transaction
  /// @throws LockTimeoutException if the lock is not granted in time
  public void put(Bytes key, Bytes value) {
    requireNonNull(value, "value");
    write(key, Optional.of(value));
  }

  /// Buffers a deletion, with the locking and errors of [#put]. A missing key is not an error.
  public void delete(Bytes key) {
    write(key, Optional.empty());
  }

  /// Deletes every key that is in `range` at the commit, even if another transaction adds it
  /// meanwhile. To see such keys, read the range before. Keys that this transaction writes to the
  /// range later stay. A pessimistic transaction locks the range.
  public synchronized void deleteRange(KeyRange range) {
    requireNonNull(range, "range");
    check();
    if (!range.isEmpty()) {
      control.beforeDelete(range);
      writes.deleteRange(range);
    }
  }

  private synchronized void write(Bytes given, Optional<Bytes> value) {
    var key = copyOf(given);
    check();
    if (!writes.keys().contains(key)) {
      control.beforeWrite(key);
    }
    writes.put(key, value.map(Transaction::copyOf));
  }

  /// Replaces the value of `key` with the result of `change`; null stands for no value. Returns the
  /// new value.
  public synchronized @Nullable Bytes update(Bytes key, UnaryOperator<@Nullable Bytes> change) {
    requireNonNull(change, "change");
    var before = read(key, control instanceof PessimisticControl);
    var after = change.apply(before);
    if (after != null) {
      put(key, after);
    } else if (before != null) {
      delete(key);
    }
    return after;
  }

  /// The pairs in `range`, in `order`, with the writes of this transaction so far. The end of the
  /// transaction closes the cursor. For a serializable transaction, the whole `range` counts as
  /// read, wherever the cursor stops.
  public Cursor scan(KeyRange range, Order order) {
    return scan(range, order, false);
  }

  /// [Scans][#scan] a range that the transaction will write to. It protects every key that can be
  /// in the range as [#getForUpdate] protects a key.
  public Cursor scanForUpdate(KeyRange range, Order order) {
    return scan(range, order, true);
  }

  private synchronized Cursor scan(KeyRange range, Order order, boolean forUpdate) {
    requireNonNull(range, "range");
    requireNonNull(order, "order");
    check();
    var below = control.scan(range, order, forUpdate);
    var overlay = writes.over(below, range, order, control.isolation() != Isolation.READ_COMMITTED);
    return ViewCursor.listed(overlay, order, calls, cursors);
  }

  /// Makes the writes visible, and as durable as the store is configured, and ends the transaction.
  /// After a [ConflictException] nothing was written, and the transaction can run again.
  ///
  /// @throws StoppedException if the store is closed or has failed; the writes may or may not be
  ///   present after reopening
  public synchronized void commit() {
    try {
      check();
      if (!writes.isEmpty()) {
        committed = batch();
        codecs.keySet().removeIf(prefix -> !hasPuts(prefix));
        control.commit(committed, codecs);
      }
    } finally {
      close();
    }
  }

  /// The number of the commit, as in [Until#commit(long)] and [Snapshot#sequence()]. 0 if there is
  /// none, for instance after a transaction without writes. After a [StoppedException] from the
  /// commit, the writes have this number if they are there after the next opening.
  public synchronized long number() {
    return committed == null ? 0 : committed.mark();
  }

  /// Whether this transaction buffers a value for a key with `prefix`.
  boolean hasPuts(Bytes prefix) {
    return writes.hasPuts(KeyRange.prefix(prefix));
  }

  /// Returns the view that a read would see, without locking or tracking. The caller must release
  /// it.
  SharedView peek() {
    check();
    return control.peek();
  }

  /// The buffered writes.
  WriteBatch batch() {
    return writes.batch();
  }

  /// The keys that this transaction has written.
  NavigableSet<Bytes> written() {
    return writes.keys();
  }

  /// Ends the transaction and discards uncommitted writes. Does nothing if it has ended.
  @Override
  public synchronized void close() {
    if (!over) {
      over = true;
      cursors.forEach(Runnable::run);
      ending.clean();
    }
  }

  void check() {
    if (over) {
      throw new IllegalStateException("the transaction has ended");
    }
    calls.ensureRunning();
  }
}
