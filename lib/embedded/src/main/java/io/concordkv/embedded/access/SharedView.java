package io.concordkv.embedded.access;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.View;
import java.lang.ref.Cleaner;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The content after a commit, for any number of threads. It is closed when a later one has
/// replaced it and its last reader has released it.
///
/// A view never changes, so reads need no lock. Threads share only the number of references. It
/// changes by compare-and-swap, since it must not rise again from zero.
///
/// The store closes its engine without waiting for readers. So a read that ends after the store has
/// stopped throws the reason instead of its result.
public final class SharedView {
  public final long sequence;
  final LoopCalls calls;
  private final Runnable closed;
  private final AtomicInteger references = new AtomicInteger(1);

  /// Null after the close, so that a closed snapshot keeps no memtable reachable.
  private @Nullable View view;

  /// A long-lived reader of this view, for messages; null if there was none.
  private volatile @Nullable Reader reader;

  private record Reader(String kind, String thread) {}

  /// A view outside of a store.
  SharedView(View view, long sequence, Runnable closed) {
    this(view, sequence, new LoopCalls(), closed);
  }

  /// @param calls tells whether the store has stopped
  /// @param closed runs when the view is closed
  SharedView(View view, long sequence, LoopCalls calls, Runnable closed) {
    this.calls = calls;
    this.view = view;
    this.sequence = sequence;
    this.closed = closed;
  }

  /// The view of the engine. The caller must hold a reference.
  public View view() {
    return requireNonNull(view, "the view is closed");
  }

  /// Records that this thread opens a reader of this `kind`, unless another one is recorded.
  public SharedView readBy(String kind) {
    if (reader == null) {
      reader = new Reader(kind, Thread.currentThread().getName());
    }
    return this;
  }

  boolean isOpen() {
    return references.get() > 0;
  }

  String describeReader() {
    var first = reader;
    return first == null
        ? "a reader of commit " + sequence
        : "a %s of commit %d, opened by the thread '%s'"
            .formatted(first.kind, sequence, first.thread);
  }

  public @Nullable Bytes get(Bytes key) {
    requireNonNull(key, "key");
    try {
      return detached(view().get(key));
    } finally {
      calls.ensureRunning();
    }
  }

  public List<@Nullable Bytes> getAll(List<Bytes> keys) {
    requireNonNull(keys, "keys").forEach(key -> requireNonNull(key, "a key in keys"));
    try {
      var values = new ArrayList<>(view().getAll(keys));
      values.replaceAll(SharedView::detached);
      return values;
    } finally {
      calls.ensureRunning();
    }
  }

  /// A value of an engine is a window into a block, which the program would keep alive.
  private static @Nullable Bytes detached(@Nullable Bytes value) {
    return value == null ? null : value.detached();
  }

  public long count(KeyRange range) {
    requireNonNull(range, "range");
    try {
      return view().count(range);
    } finally {
      calls.ensureRunning();
    }
  }

  /// Runs `release` when the program has dropped `reader` without closing it. The result runs it
  /// earlier.
  public Cleaner.Cleanable whenUnreachable(Object reader, Runnable release) {
    return calls.whenUnreachable(reader, release);
  }

  /// Throws the reason if the store has stopped.
  public void ensureRunning() {
    calls.ensureRunning();
  }

  /// Adds a reference, unless the view is closed.
  public boolean tryRetain() {
    int count = references.get();
    while (count > 0) {
      if (references.compareAndSet(count, count + 1)) {
        return true;
      }
      count = references.get();
    }
    return false;
  }

  /// Adds a reference. The caller must hold one already.
  public SharedView retain() {
    Check.that(tryRetain(), "only a holder of a view can retain it");
    return this;
  }

  public void release() {
    int left = references.decrementAndGet();
    Check.that(left >= 0, "a view is released once per reference");
    if (left == 0) {
      close();
    }
  }

  private void close() {
    view().close();
    view = null;
    closed.run();
  }

  /// The latest view: replaced by the loop, acquired by readers.
  public static final class Latest {
    /// How often a reader retries before it waits for the loop. Most writes end sooner.
    private static final int MAX_SPINS = 100;

    /// For how many commits views stay open after a reader found the latest one closed.
    private static final int KEPT_COMMITS = 1024;

    private final AtomicReference<@Nullable SharedView> current = new AtomicReference<>();
    private final Runnable awaitTaskEnd;
    private final Supplier<RuntimeException> closed;

    /// Whether a reader found the latest view closed.
    private volatile boolean missed;

    /// Views up to this commit stay open. Rarely written, since readers share its cache line.
    private long keepUntil;

    /// @param awaitTaskEnd returns when the current task of the loop has ended
    /// @param closed makes the exception for a reader of a closed store
    Latest(Runnable awaitTaskEnd, Supplier<RuntimeException> closed) {
      this.awaitTaskEnd = awaitTaskEnd;
      this.closed = closed;
    }

    public void replace(@Nullable SharedView next) {
      var before = current.getAndSet(next);
      if (before != null && before.references.get() > 0) {
        before.release();
      }
    }

    /// Closes the latest view if it has no readers, and returns whether it did. The caller must
    /// replace it at once, since new readers wait for that. If readers had to wait recently, the
    /// view stays open.
    boolean closeIfUnused() {
      var now = current.get();
      if (now == null) {
        return false;
      }
      if (missed) {
        missed = false;
        keepUntil = now.sequence + KEPT_COMMITS;
      }
      if (now.sequence <= keepUntil || !now.references.compareAndSet(1, 0)) {
        return false;
      }
      now.close();
      return true;
    }

    /// The latest view. The caller must release it. Throws if the store is closed.
    public SharedView acquire() {
      for (int looks = 0; ; looks++) {
        var published = current.get();
        if (published == null) {
          throw closed.get();
        }
        // A closed view was already replaced, or will be soon.
        if (published.tryRetain()) {
          return published;
        }
        missed = true;
        if (looks < MAX_SPINS) {
          Thread.onSpinWait();
        } else {
          awaitTaskEnd.run();
        }
      }
    }
  }
}
