package io.concordkv.client.internal.transaction;

import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.proto.v1.KeyRange;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The queues in which the transactions of one client take turns at hot keys. Without them, all
/// callers run at once, and all but one run again. Turns only save runs: a commit checks its reads
/// in any case. Any thread may call it. This class is internal.
///
/// The keys that a run with a conflict has both read and written form a *group*, which has a FIFO
/// queue. [TransactionTurn] decides when a transaction enters it. `clients/contract/turns.tsv` has
/// the rules.
public final class HotKeyQueues {
  static final int MAX_GROUP_KEYS = 16;
  static final int MAX_KEYS = 1000;

  /// The time after its last conflict for which a key is remembered.
  static final long REMEMBERED_NANOS = 5_000_000_000L;

  /// The time after which waiters stop waiting for one holder.
  static final long MAX_HOLD_NANOS = 1_000_000_000L;

  /// The time after which first runs stop waiting for a holder that has not written.
  static final long MAX_GUESS_NANOS = 100_000_000L;

  final LongSupplier clockNanos;
  private final int maxKeys;
  private final int maxGroupKeys;

  /// Guards all state, also that of the groups.
  private final ReentrantLock lock = new ReentrantLock();

  /// In the order of their last conflicts.
  private final LinkedHashMap<KeyRange, HotKey> keys = new LinkedHashMap<>();

  /// Spares a client without conflicts the lock.
  private volatile boolean empty = true;

  static final class Group {
    private final Set<KeyRange> keys = new HashSet<>();

    /// The first one has the turn.
    private final ArrayDeque<Place> queue = new ArrayDeque<>();

    private long heldSinceNanos;
  }

  /// A transaction in the queue of a group.
  final class Place {
    private final Group group;
    private final Condition changed = lock.newCondition();

    /// A waiter on the thread of the holder runs inside its block.
    private final Thread thread = Thread.currentThread();

    /// The key for which a first run has entered the queue, until it writes a key of the group.
    private @Nullable KeyRange guess;

    private boolean dismissed;

    Place(Group group, @Nullable KeyRange guess) {
      this.group = group;
      this.guess = guess;
    }
  }

  /// @param awaited whether first runs wait before they read the key
  private record HotKey(Group group, long conflictNanos, boolean awaited) {}

  /// The result of a request for a turn.
  enum Grant {
    AT_ONCE,
    AFTER_WAIT,
    /// The transaction continues without the turn.
    NONE
  }

  public HotKeyQueues(LongSupplier clockNanos) {
    this(clockNanos, MAX_KEYS, MAX_GROUP_KEYS);
  }

  HotKeyQueues(LongSupplier clockNanos, int maxKeys, int maxGroupKeys) {
    this.clockNanos = clockNanos;
    this.maxKeys = maxKeys;
    this.maxGroupKeys = maxGroupKeys;
  }

  boolean isEmpty() {
    return empty;
  }

  /// Remembers the keys of a conflict, and returns their group; null if there are no keys.
  @Nullable Group noteConflict(Collection<KeyRange> contended) {
    if (contended.isEmpty()) {
      return null;
    }
    lock.lock();
    try {
      evict();
      var group =
          contended.stream()
              .filter(keys::containsKey)
              .findFirst()
              .map(keys::get)
              .map(HotKey::group)
              .orElseGet(Group::new);
      for (var key : contended) {
        var known = keys.remove(key);
        if (known != null || group.keys.size() < maxGroupKeys) {
          var own = known == null ? group : known.group;
          own.keys.add(key);
          keys.put(key, new HotKey(own, clockNanos.getAsLong(), true));
        }
      }
      evict();
      return group;
    } finally {
      lock.unlock();
    }
  }

  private void evict() {
    long now = clockNanos.getAsLong();
    for (var oldest = keys.entrySet().iterator(); oldest.hasNext(); ) {
      var entry = oldest.next();
      if (keys.size() <= maxKeys && now - entry.getValue().conflictNanos < REMEMBERED_NANOS) {
        break;
      }
      entry.getValue().group.keys.remove(entry.getKey());
      oldest.remove();
    }
    empty = keys.isEmpty();
  }

  /// The group for which a first run waits before it reads `key`, or null if it need not wait.
  @Nullable Group awaitedGroup(KeyRange key) {
    lock.lock();
    try {
      evict();
      var known = keys.get(key);
      return known != null && known.awaited ? known.group : null;
    } finally {
      lock.unlock();
    }
  }

  /// Notes keys that the holder of a turn has written.
  void wrote(Place holder, Collection<KeyRange> written) {
    lock.lock();
    try {
      if (written.stream().anyMatch(holder.group.keys::contains)) {
        holder.guess = null;
      }
    } finally {
      lock.unlock();
    }
  }

  /// Waits for the turn. Unless the result is [Grant#NONE], the caller must [#release] it.
  ///
  /// @throws CancellationException after an interrupt
  Grant acquire(Place waiter, long deadlineNanos) {
    var group = waiter.group;
    lock.lock();
    try {
      group.queue.add(waiter);
      if (group.queue.size() == 1) {
        group.heldSinceNanos = clockNanos.getAsLong();
        return Grant.AT_ONCE;
      }
      while (!waiter.dismissed && !waiter.equals(group.queue.peek())) {
        var holder = group.queue.element();
        long holdNanos =
            waiter.guess != null && holder.guess != null ? MAX_GUESS_NANOS : MAX_HOLD_NANOS;
        long now = clockNanos.getAsLong();
        long leftNanos = Math.min(group.heldSinceNanos + holdNanos - now, deadlineNanos - now);
        if (leftNanos <= 0 || holder.thread.equals(waiter.thread)) {
          group.queue.remove(waiter);
          return Grant.NONE;
        }
        // The next holder can have the shorter limit.
        var _ = waiter.changed.awaitNanos(Math.min(leftNanos, MAX_GUESS_NANOS));
      }
      return waiter.dismissed ? Grant.NONE : Grant.AFTER_WAIT;
    } catch (InterruptedException e) {
      if (waiter.equals(group.queue.peek())) {
        waiter.guess = null;
        release(waiter);
      } else {
        group.queue.remove(waiter);
      }
      throw ClientThreads.interrupted("the turn of a transaction");
    } finally {
      lock.unlock();
    }
  }

  /// Passes the turn to the next waiter. If the holder has only read its key, no first run waits
  /// for that key until its next conflict.
  void release(Place holder) {
    var group = holder.group;
    lock.lock();
    try {
      group.queue.remove();
      var guess = holder.guess;
      if (guess != null) {
        keys.computeIfPresent(guess, (key, hot) -> new HotKey(hot.group, hot.conflictNanos, false));
        for (var waiter : group.queue) {
          if (guess.equals(waiter.guess)) {
            waiter.dismissed = true;
            waiter.changed.signal();
          }
        }
        group.queue.removeIf(waiter -> waiter.dismissed);
      }
      var next = group.queue.peek();
      if (next != null) {
        group.heldSinceNanos = clockNanos.getAsLong();
        next.changed.signal();
      }
    } finally {
      lock.unlock();
    }
  }
}
