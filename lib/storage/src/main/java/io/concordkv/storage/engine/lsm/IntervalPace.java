package io.concordkv.storage.engine.lsm;

import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/// Spreads the room for new writes over the work of a flush interval, in deterministic mode.
///
/// The oldest memtable stays until its flush and all merges of its interval have ended. Writers
/// that filled the other memtables early would stop until then. So the pressure follows from how
/// far they are ahead of that work. On the loop.
public final class IntervalPace {
  /// Writers may use this part of the room without a delay.
  private static final double FREE = 0.25;

  /// They earn this part with the progress of the work. It returns at the end of the interval.
  private static final double EARNED = 1.0 / 3;

  /// This part is for the writes during the manifest edit.
  private static final double KEPT = 0.1;

  private final LsmEngine engine;

  /// Returns the completed part of the current flush interval, from 0 to 1.
  private DoubleSupplier filled = () -> 0;

  /// Returns the memory that is left for new writes.
  private LongSupplier roomBytes = () -> Long.MAX_VALUE;

  IntervalPace(LsmEngine engine) {
    this.engine = engine;
  }

  /// @param filled the way to the next flush point, from 0 to 1
  /// @param roomBytes the memory that memtables can still get
  public void follow(DoubleSupplier filled, LongSupplier roomBytes) {
    this.filled = filled;
    this.roomBytes = roomBytes;
  }

  /// As for [io.concordkv.storage.engine.lsm.compaction.WriteThrottle#setPressure].
  double pressure(double flushed) {
    var memtables = engine.memtables;
    if (memtables.waiting() == 0 || !engine.store.ids().areDeterministic()) {
      return 0;
    }
    long oldest = memtables.oldest().bytes();
    double used =
        (memtables.waiting() - 1 + filled.getAsDouble())
            / Math.max(1, engine.options.memtables().most() - 1);
    // A short wait for memory does less harm than a follower that falls behind.
    if (engine.compactions.intervalBytes() > engine.options.memtables().bytes() / 4) {
      double newer = 1.0 + memtables.bytes() - oldest;
      used = Math.max(used, newer / (newer + roomBytes.getAsLong()));
    }
    double progress = engine.compactions.intervalProgress(oldest, flushed);
    return (Math.min(used, 1) - FREE - EARNED * progress) / (1 - FREE - EARNED - KEPT);
  }
}
