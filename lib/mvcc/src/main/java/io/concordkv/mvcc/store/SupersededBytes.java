package io.concordkv.mvcc.store;

import java.util.TreeMap;

/// The size of all readable versions that are not the newest of their key, by the revision that
/// superseded them. So a compaction frees their size at once, long before their rows are deleted.
///
/// At most 256 groups of neighbouring revisions are kept. A compaction to a revision inside a group
/// frees a proportional part of it, and the next one corrects the difference.
final class SupersededBytes {
  /// The size of a stored version beyond its key and value.
  static final int VERSION_BYTES = 64;

  private static final int MAX_GROUPS = 256;

  private final TreeMap<Long, Long> groups = new TreeMap<>();
  private long revisionsPerGroup = 1;
  private long total;
  private long newest;

  void add(long revision, long bytes) {
    total += bytes;
    newest = Math.max(newest, revision);
    groups.merge(revision / revisionsPerGroup, bytes, Long::sum);
    while (groups.size() > MAX_GROUPS) {
      widen();
    }
  }

  private void widen() {
    revisionsPerGroup *= 2;
    var narrow = new TreeMap<>(groups);
    groups.clear();
    narrow.forEach((group, bytes) -> groups.merge(group / 2, bytes, Long::sum));
  }

  /// Removes the versions that are unreadable after a compaction to `revision`.
  void compact(long revision) {
    if (revision >= newest) {
      groups.clear();
      total = 0;
      return;
    }
    while (!groups.isEmpty()) {
      long first = groups.firstKey() * revisionsPerGroup;
      if (first > revision) {
        return;
      }
      long bytes = groups.firstEntry().getValue();
      long covered = revision - first + 1;
      if (covered < revisionsPerGroup) {
        long freed = (long) ((double) bytes * covered / revisionsPerGroup);
        groups.put(groups.firstKey(), bytes - freed);
        total -= freed;
        return;
      }
      groups.pollFirstEntry();
      total -= bytes;
    }
  }

  void addAll(SupersededBytes other) {
    newest = Math.max(newest, other.newest);
    other.groups.forEach((group, bytes) -> add(group * other.revisionsPerGroup, bytes));
  }

  long total() {
    return total;
  }
}
