package io.concordkv.storage.engine.lsm.table;

/// Computes the largest number of tombstones among [TableInfo#DENSITY_WINDOW] successive entries. A
/// table with few tombstones may have all of them in one place, for example where a queue is
/// consumed, and scans start exactly there.
final class TombstoneDensity {
  /// A bit for each of the last entries: whether it is a tombstone.
  private final long[] last = new long[TableInfo.DENSITY_WINDOW / Long.SIZE];

  /// The position of the next entry in the window, which is a ring of bits.
  private int at;

  /// The number of tombstones in the window.
  private int deletions;

  /// The highest value of `deletions` so far.
  private int most;

  void add(boolean deletion) {
    int word = at / Long.SIZE;
    long bit = 1L << at;
    deletions -= (last[word] & bit) == 0 ? 0 : 1;
    if (deletion) {
      last[word] |= bit;
      deletions++;
      most = Math.max(most, deletions);
    } else {
      last[word] &= ~bit;
    }
    at = (at + 1) % TableInfo.DENSITY_WINDOW;
  }

  int most() {
    return most;
  }
}
