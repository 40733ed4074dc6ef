package io.concordkv.mvcc.store;

import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The size of all readable versions that are not the newest of their key, by the revision that
/// superseded them. So a compaction frees their size at once, long before their rows are deleted.
///
/// At most 256 groups of neighbouring revisions are kept. A compaction to a revision inside a group
/// frees a proportional part of it, and the next one corrects the difference.
final class SupersededBytes {
  /// The size of a stored version beyond its key and value.
  static final int VERSION_BYTES = 64;

  private static final int MAX_GROUPS = 256;

  private final TreeMap<Long, Group> groups = new TreeMap<>();

  /// The number of revisions in one sum. It doubles when there are too many sums.
  private long revisionsPerGroup = 1;

  /// The sum of all groups.
  private long total;

  /// The highest revision that has superseded a version.
  private long newest;

  /// The group of the last addition, which most often takes the next one, too.
  private @Nullable Group last;

  private static final class Group {
    final long number;
    long bytes;

    Group(long number) {
      this.number = number;
    }
  }

  void add(long revision, long bytes) {
    total += bytes;
    newest = Math.max(newest, revision);
    group(revision / revisionsPerGroup).bytes += bytes;
    while (groups.size() > MAX_GROUPS) {
      widen();
    }
  }

  private Group group(long number) {
    if (last == null || last.number != number) {
      last = groups.computeIfAbsent(number, Group::new);
    }
    return last;
  }

  private void widen() {
    revisionsPerGroup *= 2;
    var narrow = new TreeMap<>(groups);
    groups.clear();
    last = null;
    narrow.forEach((number, each) -> group(number / 2).bytes += each.bytes);
  }

  /// Removes the versions that are unreadable after a compaction to `revision`.
  void compact(long revision) {
    last = null;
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
      long bytes = groups.firstEntry().getValue().bytes;
      long covered = revision - first + 1;
      if (covered < revisionsPerGroup) {
        long freed = (long) ((double) bytes * covered / revisionsPerGroup);
        groups.firstEntry().getValue().bytes -= freed;
        total -= freed;
        return;
      }
      groups.pollFirstEntry();
      total -= bytes;
    }
  }

  void addAll(SupersededBytes other) {
    newest = Math.max(newest, other.newest);
    other.groups.forEach((number, each) -> add(number * other.revisionsPerGroup, each.bytes));
  }

  long total() {
    return total;
  }
}
