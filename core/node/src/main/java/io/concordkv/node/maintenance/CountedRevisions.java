package io.concordkv.node.maintenance;

import java.util.ArrayDeque;

/// Finds the revision before the last changes of an ordered shard. Its revisions have holes, so
/// their difference is no count. The count begins at each start, which only delays a compaction.
final class CountedRevisions {
  /// A compaction keeps at most one in this many changes more than it must.
  private static final int SAMPLES = 16;

  private record Sample(long changes, long revision) {}

  /// The samples that fewer changes follow than must be kept, the oldest first.
  private final ArrayDeque<Sample> recent = new ArrayDeque<>(0);

  /// See [#expired()].
  private long expired;

  /// Notes that the shard has had `changes` changes up to `revision`.
  ///
  /// @param kept the number of changes that must stay readable
  void sample(long changes, long revision, long kept) {
    if (recent.isEmpty() || changes - recent.getLast().changes >= Math.ceilDiv(kept, SAMPLES)) {
      recent.add(new Sample(changes, revision));
    }
    while (!recent.isEmpty() && changes - recent.getFirst().changes >= kept) {
      expired = recent.remove().revision;
    }
  }

  /// The newest sampled revision that enough changes follow, or 0 if there is none.
  long expired() {
    return expired;
  }
}
