package io.concordkv.storage.engine.bplustree;

/// Decides when checkpoints without new data shorten the file.
///
/// It takes two: one moves pages from the end of the file to free units, and the next one cuts the
/// end off. Neither can use the units of an older tree that a view still reads. Such a step is
/// repeated when the last older tree ends in an idle engine.
final class ShrinkPolicy {
  /// Less free space than this number of units is never reclaimed.
  private static final int SMALL_UNITS = 256;

  /// A later constant includes the earlier ones: a cut follows each move.
  enum Step {
    NONE,
    CUT,
    MOVE
  }

  /// The next step of shrinking, or `NONE`.
  private Step due = Step.NONE;

  /// The step that began while an older tree was read.
  private Step hindered = Step.NONE;

  /// The size of the file in units at the last move.
  private long end;

  /// The number of used units at the last move.
  private long taken;

  /// Requests a move, however little space is free.
  void request() {
    due = Step.MOVE;
  }

  boolean isDue() {
    return due != Step.NONE;
  }

  /// The step that the engine begins now.
  Step next(UnitAllocator space) {
    var step = due == Step.MOVE || isWasteful(space) ? Step.MOVE : due;
    due = step == Step.MOVE ? Step.CUT : Step.NONE;
    if (space.hasOlderTrees() && step.compareTo(hindered) > 0) {
      hindered = step;
    }
    return step;
  }

  /// Makes a hindered step due again if no older tree is left, and returns whether it did. Only in
  /// an idle engine: a running checkpoint would leave another older tree.
  boolean resume(UnitAllocator space) {
    if (hindered == Step.NONE || isDue() || space.hasOlderTrees()) {
      return false;
    }
    due = hindered;
    hindered = Step.NONE;
    return true;
  }

  /// Whether most of the file is free and its size has changed considerably since the last move.
  /// Otherwise pages that could not be moved would be tried again and again.
  private boolean isWasteful(UnitAllocator space) {
    long endNow = space.end();
    long takenNow = space.takenUnits();
    if (endNow <= 2 * takenNow + SMALL_UNITS
        || (endNow <= end + end / 4 && takenNow >= taken - taken / 4)) {
      return false;
    }
    end = endNow;
    taken = takenNow;
    return true;
  }
}
