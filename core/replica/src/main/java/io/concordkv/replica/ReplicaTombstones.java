package io.concordkv.replica;

import io.concordkv.replica.wire.LogRecord;
import io.concordkv.storage.wal.Wal;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/// The terms in which replicas were removed from this node. A node with a tombstone never founds
/// the group again, and returns to it only in a later term.
///
/// The log holds each tombstone. It is written again before its segment is deleted.
final class ReplicaTombstones {
  /// @param position at or before the record in the log
  /// @param damages the number of damaged parts of the log before the record
  private record Tombstone(long term, long position, int damages) {}

  private final TreeMap<Long, Tombstone> byGroup = new TreeMap<>();

  void add(long group, long term, long position, int damages) {
    byGroup.put(group, new Tombstone(term, position, damages));
  }

  /// Adds the copy of a tombstone. All parts of the log before the older record may be gone by now.
  void addCopy(long group, long term, long position) {
    add(group, term, position, damages(group));
  }

  /// The term of the removal, or 0 if the replica was never removed.
  long term(long group) {
    var tombstone = byGroup.get(group);
    return tombstone == null ? 0 : tombstone.term;
  }

  /// The number of damaged parts of the log that cannot affect the group, because its replica was
  /// removed later.
  int damages(long group) {
    var tombstone = byGroup.get(group);
    return tombstone == null ? 0 : tombstone.damages;
  }

  /// Forgets the groups that `gone` accepts: they can never return.
  void forget(LongPredicate gone) {
    byGroup.keySet().removeIf(gone::test);
  }

  /// Writes copies of all tombstones before `position`. Returns whether there were any.
  boolean moveBehind(long position, Wal wal) {
    boolean moved = false;
    for (var entry : byGroup.entrySet()) {
      var old = entry.getValue();
      if (old.position < position) {
        entry.setValue(new Tombstone(old.term, wal.end(), old.damages));
        wal.append(new LogRecord.Removed(old.term, true).encode(entry.getKey()));
        moved = true;
      }
    }
    return moved;
  }
}
