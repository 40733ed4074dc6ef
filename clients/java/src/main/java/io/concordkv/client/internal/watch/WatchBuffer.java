package io.concordkv.client.internal.watch;

import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v1.WatchPosition;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The unread messages of a watch, followed by its failure if it has one. Any thread may call it.
public final class WatchBuffer {
  static final int MAX_BYTES = 4 << 20;
  private static final int MESSAGE_BYTES = 256;

  /// A position in a watch.
  ///
  /// @param revision the first revision that is not complete, or 0 if the whole range has no single
  ///   one
  /// @param shards empty in an etcd keyspace
  public record Cursor(long revision, List<WatchPosition> shards) {
    public boolean known() {
      return revision != 0 || !shards.isEmpty();
    }
  }

  private record Unread(WatchResponse message, Cursor before, int bytes) {}

  private final int maxBytes;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final ArrayDeque<Unread> unread = new ArrayDeque<>(0);
  private Cursor latest;
  private boolean registered;
  private boolean closed;
  private @Nullable Runnable due;

  // They are written under the lock, and read without it.
  private final AtomicLong bytes = new AtomicLong();
  private volatile @Nullable RuntimeException failure;

  public WatchBuffer(Cursor start) {
    this(start, MAX_BYTES);
  }

  WatchBuffer(Cursor start, int maxBytes) {
    this.maxBytes = maxBytes;
    latest = start;
  }

  /// Notes a response of a member that has registered the watch.
  ///
  /// @param message null if only the position has changed
  public void add(@Nullable WatchResponse message, Cursor after) {
    change(() -> {
      if (message != null) {
        int size = MESSAGE_BYTES + message.getSerializedSize() + 8 * latest.shards.size();
        unread.add(new Unread(message, latest, size));
        bytes.addAndGet(size);
      }
      latest = after;
      registered = after.known();
    });
  }

  /// Passes a failure to the reader after the unread messages.
  ///
  /// @param lasting whether each later read fails, too
  public void fail(RuntimeException why, boolean lasting) {
    change(() -> {
      failure = why;
      closed = lasting;
    });
  }

  /// Drops the unread messages. Each later read fails.
  public void close(RuntimeException why) {
    change(() -> {
      latest = cursor();
      unread.clear();
      fail(why, true);
    });
  }

  /// Runs `task` once on a thread of the client, when a read would not wait.
  public void whenDue(Runnable task) {
    change(() -> due = task);
  }

  private void change(Runnable change) {
    lock.lock();
    try {
      change.run();
      changed.signalAll();
      if (due != null && (failure != null || !unread.isEmpty())) {
        ClientThreads.execute(due);
        due = null;
      }
    } finally {
      lock.unlock();
    }
  }

  /// The position after the last message that the reader has taken.
  public Cursor cursor() {
    lock.lock();
    try {
      return unread.isEmpty() ? latest : unread.element().before;
    } finally {
      lock.unlock();
    }
  }

  public boolean isFull() {
    return bytes.get() > maxBytes;
  }

  /// Whether the reader has taken its failure, and enough messages for a paused watch to resume.
  public boolean hasRoom() {
    return failure == null && bytes.get() <= maxBytes / 2;
  }

  /// Returns the next message, or null after the timeout.
  public @Nullable WatchResponse poll(long timeoutNanos) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      if (!await(() -> !unread.isEmpty(), timeoutNanos)) {
        return null;
      }
      var next = unread.remove();
      bytes.addAndGet(-next.bytes);
      return next.message;
    } finally {
      lock.unlock();
    }
  }

  /// Waits until a member has registered the watch. Returns false after the timeout.
  public boolean awaitRegistration(long timeoutNanos) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      return await(() -> registered, timeoutNanos);
    } finally {
      lock.unlock();
    }
  }

  private boolean await(BooleanSupplier reached, long timeoutNanos) throws InterruptedException {
    for (long left = timeoutNanos; !reached.getAsBoolean(); left = changed.awaitNanos(left)) {
      var why = failure;
      if (why != null) {
        failure = closed ? why : null;
        throw why;
      }
      if (left <= 0) {
        return false;
      }
    }
    return true;
  }
}
