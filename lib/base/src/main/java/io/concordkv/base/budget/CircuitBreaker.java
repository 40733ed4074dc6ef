package io.concordkv.base.budget;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.concurrent.atomic.AtomicLong;

/// Protects a process from memory that its [MemoryBudget] does not see. Any thread may call it.
///
/// A monitor measures the real memory, and reports how much is left. Without a monitor, the breaker
/// does nothing.
///
/// - While less is left than the budget has free, large calls get only what is left.
/// - When nothing is left, the breaker has *tripped*. It refuses all large calls, and the monitor
///   cancels the largest reads and streams.
///
/// It never limits small calls, or the memory of Raft and of the state machines.
public final class CircuitBreaker {
  /// A reservation up to this size is small.
  static final long SMALL_BYTES = 64 << 10;

  private static final long NO_CEILING = Long.MAX_VALUE;
  private static final long TRIPPED = -1;

  private final MemoryBudget budget;
  private final AtomicLong trips = new AtomicLong();
  private final AtomicLong cancellations = new AtomicLong();

  /// The sum of all reservations at which the real memory is full.
  private volatile long ceilingBytes = NO_CEILING;

  /// Measures the real memory at once. It does nothing until a monitor is set.
  private volatile Runnable monitor = () -> {};

  CircuitBreaker(MemoryBudget budget) {
    this.budget = budget;
  }

  /// Sets the task of [#checkGrowth()].
  public void monitorWith(Runnable check) {
    monitor = check;
  }

  /// Call it on a worker before each step of a long read, which can fill the heap faster than the
  /// monitor notices. It blocks for a measurement if a crowded heap has grown.
  public void checkGrowth() {
    monitor.run();
  }

  /// Reports that the real memory has room for `leftBytes` more. It ends a trip.
  public void allow(long leftBytes) {
    long ceiling = reservedBytes() + Math.clamp(leftBytes, 0, budget.totalBytes());
    set(ceiling >= budget.totalBytes() ? NO_CEILING : ceiling);
  }

  /// Reports that the real memory is full.
  public void trip() {
    if (!isTripped()) {
      trips.incrementAndGet();
      set(TRIPPED);
    }
  }

  private void set(long ceiling) {
    ceilingBytes = ceiling;
    budget.owners().forEach(MemoryAccounts::resume);
  }

  public boolean isTripped() {
    return ceilingBytes == TRIPPED;
  }

  /// Whether calls may get less than the budget has free.
  public boolean isLimiting() {
    return ceilingBytes != NO_CEILING;
  }

  /// The number of trips since the start.
  public long trips() {
    return trips.get();
  }

  /// The number of calls that it has cancelled since the start.
  public long cancellations() {
    return cancellations.get();
  }

  /// Cancels large reads and streams, the largest first, until their reservations reach
  /// `wantedBytes`. Returns their number.
  public int cancelLargest(long wantedBytes) {
    return cancel(wantedBytes, SMALL_BYTES);
  }

  /// Cancels all reads and streams that have a reservation, and returns their number.
  public int cancelAll() {
    return cancel(Long.MAX_VALUE, 0);
  }

  private int cancel(long wantedBytes, long sparedBytes) {
    record Held(MemoryAccounts all, MemoryReservation reservation, long bytes) {}
    var large = new ArrayList<Held>();
    for (var all : budget.owners()) {
      synchronized (all) {
        for (var reservation : all.cancellable.keySet()) {
          if (reservation.bytes() > sparedBytes) {
            large.add(new Held(all, reservation, reservation.bytes()));
          }
        }
      }
    }
    large.sort(Comparator.comparingLong(Held::bytes).reversed());
    int count = 0;
    long missing = wantedBytes;
    for (int i = 0; i < large.size() && missing > 0; i++) {
      var held = large.get(i);
      var cancel = held.all.takeCancellation(held.reservation);
      if (cancel != null) {
        cancellations.incrementAndGet();
        cancel.accept(refusal(ErrorCode.TOO_MANY_REQUESTS));
        missing -= held.bytes;
        count++;
      }
    }
    return count;
  }

  private long reservedBytes() {
    return budget.totalBytes() - budget.unusedBytes();
  }

  /// The most that a reservation of `heldBytes` may add.
  long freeBytes(MemoryUse use, long heldBytes) {
    long ceiling = ceilingBytes;
    return ceiling == NO_CEILING || !use.isForCalls()
        ? Long.MAX_VALUE
        : Math.max(Math.max(0, SMALL_BYTES - heldBytes), ceiling - reservedBytes());
  }

  boolean refuses(MemoryUse use, long heldBytes, long moreBytes) {
    return moreBytes > freeBytes(use, heldBytes);
  }

  static ConcordException refusal(ErrorCode code) {
    return new ConcordException(
        code,
        ErrorCode.MEMORY_LIMIT.message()
            + ": its real memory is nearly full, so the circuit breaker stops large calls. Reduce"
            + " the load, or give the member more memory with CONCORD_JAVA_OPTS=-Xmx...");
  }
}
