package io.concordkv.embedded.backup;

import io.concordkv.base.CorruptionError;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.log.ArchivedSegment;
import io.concordkv.embedded.log.CommitRecord;
import org.jspecify.annotations.Nullable;

/// Compares the commits that consecutive segments of a log have in common. This finds two histories
/// in archives and backups that were stored without write sessions.
final class SegmentOverlap {
  private final long store;

  /// The segment with the highest commit so far.
  private @Nullable Located furthest;

  private record Located(FileSystemDirectory directory, ArchivedSegment segment) {
    String describe() {
      return directory.child(segment.name()).describe();
    }
  }

  SegmentOverlap(long store) {
    this.store = store;
  }

  /// Adds the next segment. Throws a [CorruptionError] if it contradicts an earlier one. Blocks.
  void add(FileSystemDirectory directory, ArchivedSegment segment) {
    var next = new Located(directory, segment);
    var earlier = furthest;
    if (earlier != null
        && segment.firstCommit() <= earlier.segment.lastCommit()
        && segment.lastCommit() >= earlier.segment.firstCommit()) {
      compare(earlier, next);
    }
    if (earlier == null || segment.lastCommit() > earlier.segment.lastCommit()) {
      furthest = next;
    }
  }

  private void compare(Located first, Located second) {
    try (var left = new ArchivedSegment.Reader(first.directory, first.segment, store);
        var right = new ArchivedSegment.Reader(second.directory, second.segment, store)) {
      var one = left.next();
      var other = right.next();
      while (one != null && other != null) {
        if (one.lastCommit() < other.firstCommit()) {
          one = left.next();
        } else if (other.lastCommit() < one.firstCommit()) {
          other = right.next();
        } else if (areEqual(one, other)) {
          one = left.next();
          other = right.next();
        } else {
          throw new CorruptionError(
              "%s and %s are from different copies of the store, and differ in commit %d: remove the segments of one copy, or use a later backup"
                  .formatted(
                      first.describe(),
                      second.describe(),
                      Math.max(one.firstCommit(), other.firstCommit())));
        }
      }
    }
  }

  private static boolean areEqual(CommitRecord.Group one, CommitRecord.Group other) {
    return one.firstCommit() == other.firstCommit()
        && one.commits().rest().equals(other.commits().rest());
  }
}
