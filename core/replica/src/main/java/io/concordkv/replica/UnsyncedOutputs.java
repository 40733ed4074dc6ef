package io.concordkv.replica;

import io.concordkv.raft.Ready;
import io.concordkv.storage.wal.Wal;
import java.util.ArrayDeque;
import java.util.function.Consumer;

/// The outputs of Raft that are written and not yet durable. They complete in order, so that no
/// message overtakes an earlier one.
final class UnsyncedOutputs {
  private final ArrayDeque<Ready> unsynced = new ArrayDeque<>(1);
  private final Wal wal;
  private final Consumer<Ready> complete;
  private final Runnable synced;

  /// The number of completed syncs, which shows whether the disk makes progress.
  private long syncs;

  private boolean closed;

  /// @param synced runs after a sync has completed its outputs
  UnsyncedOutputs(Wal wal, Consumer<Ready> complete, Runnable synced) {
    this.wal = wal;
    this.complete = complete;
    this.synced = synced;
  }

  /// Adds an output whose records are in the log.
  void add(Ready ready) {
    if (ready.mustSync()) {
      unsynced.add(ready);
      wal.sync(wal.end(), () -> durable(ready.number()));
    } else if (unsynced.isEmpty() || !ready.needsDisk()) {
      complete.accept(ready);
    } else {
      unsynced.add(ready);
    }
  }

  boolean isEmpty() {
    return unsynced.isEmpty();
  }

  /// The number of completed syncs.
  long syncs() {
    return syncs;
  }

  void close() {
    closed = true;
  }

  private void durable(long number) {
    if (closed) {
      return;
    }
    syncs++;
    for (var next = unsynced.peek();
        next != null && (next.number() <= number || !next.mustSync());
        next = unsynced.peek()) {
      unsynced.remove();
      complete.accept(next);
    }
    synced.run();
  }
}
