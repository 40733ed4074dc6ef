package io.concordkv.base.budget;

import io.concordkv.base.Check;
import io.concordkv.base.ConcordException;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The bytes that one call holds in a [MemoryAccount]. Any thread may call it.
///
/// Only an empty reservation can wait. So calls never wait for each other in a cycle.
public final class MemoryReservation implements AutoCloseable {
  /// The end of a wait.
  public enum WaitResult {
    GRANTED,
    /// No call holds memory, and it is still not enough; or the [CircuitBreaker] has tripped.
    TOO_LARGE,
    CLOSED
  }

  private record Wait(long leastBytes, long wantedBytes, Consumer<WaitResult> then) {}

  private final MemoryAccounts all;
  private final String owner;
  private final boolean exempt;

  /// The bytes that this reservation holds.
  private long bytes;

  /// The request for which it waits, or null. Only an empty reservation waits.
  private @Nullable Wait wait;

  /// Whether the account has a way to cancel the holder, which the close removes.
  private boolean cancellable;

  private boolean closed;

  MemoryReservation(MemoryAccount account) {
    all = account.all;
    owner = account.owner;
    exempt = account.exempt;
  }

  public long bytes() {
    synchronized (all) {
      return bytes;
    }
  }

  /// Adds bytes if they are free. An empty reservation does not overtake waiting ones of its owner.
  /// A closed one gets nothing.
  public boolean tryAdd(long more) {
    synchronized (all) {
      if (closed
          || (bytes == 0 && all.isWaiting(owner))
          || more > all.freeBytes(owner)
          || (!exempt && all.budget.breaker().refuses(all.use, bytes, more))) {
        return false;
      }
      add(more);
      return true;
    }
  }

  /// Adds bytes that cannot be refused, unless the reservation is closed.
  public void charge(long more) {
    synchronized (all) {
      if (!closed) {
        add(more);
      }
    }
  }

  /// Lets the [CircuitBreaker] end the call of this reservation, until that is closed.
  ///
  /// @param cancel runs at most once, on any thread, and must not block
  public void cancelWith(Consumer<ConcordException> cancel) {
    synchronized (all) {
      if (!closed) {
        cancellable = true;
        all.cancellable.put(this, cancel);
      }
    }
  }

  /// Returns up to `freed` bytes.
  public void release(long freed) {
    synchronized (all) {
      add(-Math.min(freed, bytes));
    }
    all.resume();
  }

  /// Waits for `wantedBytes`, first in, first out. If no other call holds memory, `leastBytes` are
  /// enough.
  ///
  /// @param then runs once, on any thread, and must not block
  public void await(long leastBytes, long wantedBytes, Consumer<WaitResult> then) {
    boolean late;
    synchronized (all) {
      Check.that(bytes == 0 && wait == null, "only an empty reservation waits");
      late = closed;
      if (!late) {
        wait = new Wait(leastBytes, wantedBytes, then);
        all.enqueue(owner, this);
      }
    }
    if (late) {
      then.accept(WaitResult.CLOSED);
    } else {
      all.resume();
    }
  }

  /// Returns the task that ends the wait; null if the wait goes on.
  ///
  /// @param alone whether no release can follow
  @Nullable Runnable tryGrant(long freeBytes, boolean alone) {
    var ended = Objects.requireNonNull(wait);
    if (freeBytes < ended.wantedBytes && !alone) {
      return null;
    }
    wait = null;
    if (freeBytes < ended.leastBytes) {
      return () -> ended.then.accept(WaitResult.TOO_LARGE);
    }
    add(Math.min(freeBytes, ended.wantedBytes));
    return () -> ended.then.accept(WaitResult.GRANTED);
  }

  private void add(long more) {
    if (more != 0) {
      bytes += more;
      all.add(owner, more);
    }
  }

  /// Returns all bytes and ends a wait. Closing it again has no effect.
  @Override
  public void close() {
    Wait ended;
    synchronized (all) {
      closed = true;
      add(-bytes);
      ended = wait;
      wait = null;
      all.dequeue(owner, this);
      if (cancellable) {
        all.cancellable.remove(this);
      }
    }
    if (ended != null) {
      ended.then.accept(WaitResult.CLOSED);
    }
    all.resume();
  }
}
