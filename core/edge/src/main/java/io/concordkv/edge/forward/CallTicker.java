package io.concordkv.edge.forward;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Ticks a set of calls with one timer, which runs only while the set has calls.
final class CallTicker {
  private final Set<ReplicaCall<?>> calls = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean running = new AtomicBoolean();
  private final Executor later;

  CallTicker(long periodMillis) {
    later =
        CompletableFuture.delayedExecutor(
            periodMillis, TimeUnit.MILLISECONDS, Thread::startVirtualThread);
  }

  void add(ReplicaCall<?> call) {
    calls.add(call);
    schedule();
  }

  void remove(ReplicaCall<?> call) {
    calls.remove(call);
  }

  /// Ticks the calls of one shard at once.
  void wake(ReplicaChoice shard) {
    calls.stream().filter(call -> call.choice().equals(shard)).toList().forEach(ReplicaCall::tick);
  }

  private void schedule() {
    if (!calls.isEmpty() && running.compareAndSet(false, true)) {
      later.execute(() -> {
        calls.forEach(ReplicaCall::tick);
        running.set(false);
        schedule();
      });
    }
  }
}
