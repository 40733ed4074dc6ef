package io.concordkv.node.shard;

import io.concordkv.raft.SnapshotMark;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// The log positions at which the memtable was rotated: the last durable one, and those not yet
/// durable. There are as many as waiting memtables.
final class FlushPoints {
  private final ArrayDeque<SnapshotMark> ends = new ArrayDeque<>(2);

  /// @param start the durable position
  FlushPoints(SnapshotMark start) {
    ends.add(start);
  }

  /// @param durable index up to which all entries are durable
  void add(SnapshotMark end, long durable) {
    ends.add(end);
    forgetBefore(durable);
  }

  SnapshotMark last() {
    return ends.getLast();
  }

  /// The flush point at index `durable`; null if there is none.
  @Nullable SnapshotMark at(long durable) {
    forgetBefore(durable);
    var first = ends.getFirst();
    return first.last().index() == durable ? first : null;
  }

  private void forgetBefore(long durable) {
    while (ends.size() > 1 && ends.getFirst().last().index() < durable) {
      ends.removeFirst();
    }
  }
}
