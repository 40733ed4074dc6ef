package io.concordkv.mvcc.watch;

import io.concordkv.mvcc.Revision;
import java.util.ArrayList;
import java.util.List;

/// The revisions published while a worker reads a part of the history. With them, a watch that has
/// read up to the start of that read is synced, however fast the keyspace changes. The buffer is
/// bounded. If it overflows, the watches need another read.
final class RecentRevisions {
  private static final int EVENT_BYTES = 100;

  private final List<Revision> revisions = new ArrayList<>();
  private final long maxBytes;

  /// The estimated size of the kept revisions.
  private long bytes;

  RecentRevisions(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  void clear() {
    revisions.clear();
    bytes = 0;
  }

  void add(Revision revision) {
    if (!complete()) {
      return;
    }
    bytes += bytes(revision, maxBytes);
    if (complete()) {
      revisions.add(revision);
    } else {
      revisions.clear();
    }
  }

  /// Notes that revisions were published without their events.
  void skip() {
    bytes = maxBytes + 1;
    revisions.clear();
  }

  /// The size of a revision, or any size above `limit`. The events of a long deletion are not
  /// created.
  static long bytes(Revision revision, long limit) {
    return revision.events().size() > limit / EVENT_BYTES ? limit + 1 : bytes(revision);
  }

  static long bytes(Revision revision) {
    long bytes = 0;
    for (var event : revision.events()) {
      bytes += EVENT_BYTES + event.pair().key().length() + event.pair().value().length();
      bytes += event.previous() == null ? 0 : event.previous().value().length();
    }
    return bytes;
  }

  /// Whether the buffer has all revisions since it was cleared.
  boolean complete() {
    return bytes <= maxBytes;
  }

  List<Revision> revisions() {
    return revisions;
  }
}
