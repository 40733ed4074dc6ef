package io.concordkv.storage.engine.memory;

import java.util.ArrayDeque;

/// The open epochs of a content (epoch-based reclamation). Epochs are numbered. An object gets the
/// number of the next epoch when it is created, and again when it is retired. A reader may see
/// objects created up to [#newest()]. No reader sees objects retired up to [#oldest()].
public final class Epochs {
  private static final int SWEEP_AT = 16;

  private final ArrayDeque<Epoch> open = new ArrayDeque<>();
  private int sweepAt = SWEEP_AT;
  private long now = 1;

  /// The number for objects that are created or retired now: that of the next epoch.
  public long now() {
    return now;
  }

  /// The newest open epoch; 0 if there is none.
  public long newest() {
    return open.isEmpty() ? 0 : open.getLast().number();
  }

  /// The oldest open epoch; [Long#MAX_VALUE] if there is none.
  public long oldest() {
    return open.isEmpty() ? Long.MAX_VALUE : open.getFirst().number();
  }

  Epoch take() {
    if (open.size() >= sweepAt) {
      open.removeIf(Epoch::isOver);
      sweepAt = SWEEP_AT + 2 * open.size();
    }
    var epoch = new Epoch(now++);
    open.addLast(epoch);
    return epoch;
  }

  /// Removes ended epochs at both ends, where they change [#newest()] or [#oldest()].
  void sweep() {
    while (!open.isEmpty() && open.getFirst().isOver()) {
      open.removeFirst();
    }
    while (!open.isEmpty() && open.getLast().isOver()) {
      open.removeLast();
    }
  }
}
