package io.concordkv.storage.engine.lsm;

import java.util.ArrayDeque;

/// Callbacks that wait until the writes up to a sequence number are in tables, first in, first out.
final class FlushWaiters {
  private record Waiting(long sequence, Runnable then) {}

  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();

  /// Runs after each flush.
  private Runnable observer = () -> {};

  /// Runs `next` with each [#tell].
  void observe(Runnable next) {
    observer = next;
  }

  void add(long sequence, Runnable then) {
    waiting.add(new Waiting(sequence, then));
  }

  /// Runs the callbacks for writes up to `sequence`, which are in tables.
  void tell(long sequence) {
    observer.run();
    while (!waiting.isEmpty() && waiting.element().sequence <= sequence) {
      waiting.remove().then.run();
    }
  }
}
