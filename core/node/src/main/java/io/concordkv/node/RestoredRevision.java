package io.concordkv.node;

import io.concordkv.node.journal.ShardJournal;

/// The revision at which a cluster starts from a snapshot. All founders must use the same one.
///
/// A raised revision is also the compact revision. So a client that resumes a watch of the old
/// cluster gets an error, and reads its keys again.
///
/// @param bump the least number by which the revision rises. With 0, revision and history stay
/// @param floor the least raised revision
public record RestoredRevision(long bump, long floor) {
  public static final RestoredRevision KEPT = new RestoredRevision(0, 0);

  /// A revision that the old cluster cannot have reached. A sole founder also rises to the time in
  /// microseconds, as a restored backup does, and so exceeds earlier restores. Several founders
  /// restore at different times, and cannot use their clocks.
  public static RestoredRevision raised(int founders, long nowMillis) {
    return new RestoredRevision(ShardJournal.LEAST_BUMP, founders == 1 ? nowMillis * 1000 : 0);
  }

  public boolean isKept() {
    return bump == 0;
  }

  long after(long savedRevision) {
    return Math.max(floor, savedRevision + bump);
  }
}
