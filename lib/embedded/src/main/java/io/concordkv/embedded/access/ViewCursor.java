package io.concordkv.embedded.access;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The cursor that a program gets. It checks each call, which the cursors of engines do not. Its
/// keys and values do not keep the engine's blocks alive, and the garbage collector closes it.
///
/// Another thread may close the cursor or the store during a read. So each move, and each failed
/// read, ends with a second check. Its exception replaces the result.
public final class ViewCursor implements Cursor {
  private final Cursor cursor;
  private final Order order;
  private final LoopCalls calls;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final Release release;
  private final Cleaner.Cleanable closer;

  /// The current key, once it was asked for.
  private @Nullable Bytes key;

  /// Whether the cursor has a current key.
  private boolean positioned;

  /// Whether the cursor has passed its last key.
  private boolean ended;

  /// Whether the last move was a seek that has found a pair.
  private boolean sought;

  /// Closes the cursor once. It has no reference to the [ViewCursor], so a [Cleaner] can run it.
  private record Release(AtomicBoolean closed, Cursor cursor, Consumer<Runnable> then)
      implements Runnable {
    @Override
    public void run() {
      if (closed.compareAndSet(false, true)) {
        try {
          cursor.close();
        } finally {
          then.accept(this);
        }
      }
    }
  }

  /// A cursor over `content`, which is released when the cursor is closed, or at once if the scan
  /// fails.
  public static Cursor over(SharedView content, KeyRange range, Order order) {
    boolean begun = false;
    try {
      var cursor =
          content.view().scan(requireNonNull(range, "range"), requireNonNull(order, "order"));
      var held = new ViewCursor(cursor, order, content.calls, _ -> content.release());
      begun = true;
      return held;
    } finally {
      if (!begun) {
        content.release();
        content.calls.ensureRunning();
      }
    }
  }

  /// A cursor of a transaction.
  ///
  /// @param open has a task that closes the cursor, as long as it is open
  public static Cursor listed(Cursor cursor, Order order, LoopCalls calls, Set<Runnable> open) {
    var listed = new ViewCursor(cursor, order, calls, open::remove);
    open.add(listed.release);
    return listed;
  }

  private ViewCursor(Cursor cursor, Order order, LoopCalls calls, Consumer<Runnable> onClose) {
    this.cursor = cursor;
    this.order = order;
    this.calls = calls;
    release = new Release(closed, cursor, onClose);
    closer = calls.whenUnreachable(this, release);
  }

  static void checkPositioned(boolean stands) {
    if (!stands) {
      throw new IllegalStateException(
          "a cursor has a key and a value only after next() or seek() returned true");
    }
  }

  /// Throws if the cursor is closed, but may miss a concurrent close. Volatile reads for each key
  /// and value would slow a scan in memory by half.
  private void checkOpenCheaply() {
    if (closed.getPlain() || calls.seemsStopped()) {
      checkOpen();
    }
  }

  private void checkOpen() {
    if (closed.get()) {
      throw new IllegalStateException("the cursor is closed, or its transaction has ended");
    }
    calls.ensureRunning();
  }

  @Override
  public boolean next() {
    checkOpenCheaply();
    positioned = false;
    try {
      return moved(!ended && cursor.next());
    } finally {
      Reference.reachabilityFence(this);
      checkOpen();
    }
  }

  @Override
  public boolean seek(Bytes target) {
    requireNonNull(target, "key");
    checkOpen();
    if (positioned) {
      int ahead = target.compareTo(key());
      if (order == Order.ASCENDING ? ahead < 0 : ahead > 0) {
        throw new IllegalArgumentException("a cursor cannot seek backwards: start a new scan");
      }
    }
    positioned = false;
    try {
      sought = moved(!ended && cursor.seek(target));
      return sought;
    } finally {
      Reference.reachabilityFence(this);
      checkOpen();
    }
  }

  private boolean moved(boolean found) {
    positioned = found;
    key = null;
    sought = false;
    ended = !found;
    return found;
  }

  @Override
  public Bytes key() {
    checkOpenCheaply();
    checkPositioned(positioned);
    try {
      if (key == null) {
        key = cursor.key().detached();
      }
      return key;
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  @Override
  public Bytes value() {
    checkOpenCheaply();
    checkPositioned(positioned);
    try {
      return cursor.value().detached();
    } catch (RuntimeException | Error failed) {
      checkOpen();
      throw failed;
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  /// A loop or a stream that ends early does not close its cursor, so the garbage collector does.
  @Override
  public Iterator<Map.Entry<Bytes, Bytes>> iterator() {
    checkOpen();
    if (!calls.cleans) {
      var _ = LoopCalls.Abandoned.CLEANER.register(this, release);
    }
    var later = Cursor.super.iterator();
    return sought ? startingWith(Map.entry(key(), value()), later) : later;
  }

  private static <T> Iterator<T> startingWith(T first, Iterator<T> later) {
    return new Iterator<>() {
      // Whether `first` has been returned.
      private boolean started;

      @Override
      public boolean hasNext() {
        return !started || later.hasNext();
      }

      @Override
      public T next() {
        var next = started ? later.next() : first;
        started = true;
        return next;
      }
    };
  }

  @Override
  public void close() {
    closer.clean();
  }
}
