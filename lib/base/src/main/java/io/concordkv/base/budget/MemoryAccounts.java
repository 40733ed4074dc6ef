package io.concordkv.base.budget;

import io.concordkv.base.ConcordException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The owners of one [MemoryUse], with their bytes and their waiting reservations. `this` guards
/// them and all their reservations.
final class MemoryAccounts {
  /// The part of the guarantee that stays free for other owners.
  private static final int SPARE_SHARE = 4;

  final MemoryUse use;
  final MemoryBudget budget;

  /// Only owners with bytes.
  private final Map<String, Long> held = new HashMap<>();

  /// The bytes of all owners.
  private long totalBytes;

  /// Each owner has a queue, so that it delays no other one.
  private final LinkedHashMap<String, LinkedHashSet<MemoryReservation>> waiting =
      new LinkedHashMap<>();

  /// The reservations that the [CircuitBreaker] may cancel, with the tasks that end their calls.
  final LinkedHashMap<MemoryReservation, Consumer<ConcordException>> cancellable =
      new LinkedHashMap<>();

  MemoryAccounts(MemoryBudget budget, MemoryUse use) {
    this.budget = budget;
    this.use = use;
  }

  private long spareBytes() {
    return budget.guaranteedBytes(use) / SPARE_SHARE;
  }

  long limitBytes() {
    return budget.limitBytes(use) - spareBytes();
  }

  long heldBytes(String owner) {
    return held.getOrDefault(owner, 0L);
  }

  long freeBytes(String owner) {
    long own = heldBytes(owner);
    var threshold = new DynamicThreshold(spareBytes(), totalBytes - own);
    return Math.max(0, threshold.roomBytes(own, budget.freeBytes(use)));
  }

  boolean isWaiting(String owner) {
    return waiting.containsKey(owner);
  }

  /// @param bytes negative for a release
  void add(String owner, long bytes) {
    if (bytes > 0) {
      budget.charge(use, bytes);
    } else {
      budget.release(use, -bytes);
    }
    totalBytes += bytes;
    if (held.merge(owner, bytes, Long::sum) == 0) {
      held.remove(owner);
    }
  }

  /// Removes and returns the action that cancels the call of a reservation. Returns null if the
  /// reservation is closed, or its call is cancelled already.
  synchronized @Nullable Consumer<ConcordException> takeCancellation(
      MemoryReservation reservation) {
    return cancellable.remove(reservation);
  }

  void enqueue(String owner, MemoryReservation reservation) {
    waiting.computeIfAbsent(owner, _ -> new LinkedHashSet<>()).add(reservation);
  }

  void dequeue(String owner, MemoryReservation reservation) {
    var queue = waiting.get(owner);
    if (queue != null && queue.remove(reservation) && queue.isEmpty()) {
      waiting.remove(owner);
    }
  }

  /// Ends the waits that can end. Call it without the lock, since it runs their tasks.
  void resume() {
    for (var task = nextTask(); task != null; task = nextTask()) {
      task.run();
    }
  }

  private synchronized @Nullable Runnable nextTask() {
    for (var queue : waiting.entrySet()) {
      var owner = queue.getKey();
      var first = queue.getValue().getFirst();
      var breaker = budget.breaker();
      long free = Math.min(freeBytes(owner), breaker.freeBytes(use, 0));
      // A large call that waits for a tripped breaker would delay the small ones behind it.
      var task = first.tryGrant(free, held.isEmpty() || breaker.isTripped());
      if (task != null) {
        // The owners are served round-robin.
        waiting.putLast(owner, queue.getValue());
        dequeue(owner, first);
        return task;
      }
    }
    return null;
  }
}
