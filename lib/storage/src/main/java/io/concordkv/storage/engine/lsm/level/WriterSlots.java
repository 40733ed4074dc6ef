package io.concordkv.storage.engine.lsm.level;

import java.util.ArrayDeque;

/// Limits the engines that write tables at a time, first in, first out. Each of them has open files
/// and buffers, and a node can have thousands of engines. Belongs to the loop.
public final class WriterSlots {
  /// More than the workers, so that a long job does not hold up the short ones.
  static final int SLOTS = 8;

  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>(1);

  /// The number of free slots.
  private int free = SLOTS;

  /// Whether slots are being granted, so that a release inside a grant does not recurse.
  private boolean granting;

  /// Runs `granted` now or later. Its engine must then call [#release()] once.
  public void acquire(Runnable granted) {
    waiting.add(granted);
    grant();
  }

  public void release() {
    free++;
    grant();
  }

  /// A loop instead of recursion: many engines may release their slots at once.
  private void grant() {
    if (granting) {
      return;
    }
    granting = true;
    while (free > 0 && !waiting.isEmpty()) {
      free--;
      waiting.remove().run();
    }
    granting = false;
  }
}
