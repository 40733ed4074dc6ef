package io.concordkv.storage.engine.memory;

import java.util.ArrayDeque;

/// The open epochs of a content (epoch-based reclamation). Epochs are numbered. An object gets the
/// number of the next epoch when it is created, and again when it is retired. A reader may see
/// objects created up to [#newest()]. No reader sees objects retired up to [#oldest()].
///
/// The epochs also count the memory that they hold. It is charged to the newest one, and passes to
/// the next older one when that ends.
public final class Epochs {
  private static final int SWEEP_AT = 16;

  private final ArrayDeque<Epoch> open = new ArrayDeque<>();

  /// The number of open epochs at which the ended ones are removed.
  private int sweepAt = SWEEP_AT;

  /// The number of the epoch that changes belong to.
  private long now = 1;

  /// The total of all memory that was ever charged to an epoch.
  private long supersededBytes;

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
      sweepAll();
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
      // The first epoch is open, unless its reader has just ended it.
      var ended = open.removeLast();
      if (!open.isEmpty()) {
        ended.passTo(open.getLast());
      }
    }
  }

  private void sweepAll() {
    Epoch older = null;
    for (int left = open.size(); left > 0; left--) {
      var epoch = open.removeFirst();
      if (!epoch.isOver()) {
        open.addLast(epoch);
        older = epoch;
      } else if (older != null) {
        epoch.passTo(older);
      }
    }
  }

  /// Counts memory that can be reused only after the end of all epochs that are open now.
  public void retired(long bytes) {
    if (!open.isEmpty()) {
      open.getLast().retiredBytes += bytes;
      supersededBytes += bytes;
    }
  }

  /// Counts an object that the content no longer uses, while an epoch from `born` on holds it.
  public void replaced(long born, long bytes) {
    if (born <= newest()) {
      open.getLast().hold(new Epoch.Replaced(born, bytes));
      supersededBytes += bytes;
    }
  }

  long supersededBytes() {
    return supersededBytes;
  }

  /// The memory that is charged to open epochs other than the newest one.
  long retainedBytes() {
    sweepAll();
    return open.stream()
        .limit(Math.max(0, open.size() - 1))
        .mapToLong(epoch -> epoch.retiredBytes + epoch.replacedBytes)
        .sum();
  }
}
