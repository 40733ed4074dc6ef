package io.concordkv.server.rpc;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.function.LongSupplier;

/// The connections whose block had to run again, and the revisions at which their blocks have since
/// started in that shard; see [ForeignRevisions]. All shards of a member share it, so it takes at
/// most 3 MB. Any thread may call it.
final class BlockReruns {
  /// Failed reads of a connection, without a first read in between, that prove a block to span
  /// shards. The client gives up after 100 runs.
  static final int MAX_MISSES = 80;

  /// Those reads must also take this long, because many blocks can fail at once.
  static final long MIN_MISSING_NANOS = 2_000_000_000L;

  static final int MAX_READERS = 4096;
  static final int MAX_REVISIONS = 64;

  /// The time after a failed read for which the first reads of its connection are noted.
  static final long NOTE_NANOS = 60_000_000_000L;

  /// The age at which the notes of a connection are dropped, because their bounds only widen.
  static final long KEEP_NANOS = 10 * NOTE_NANOS;

  /// A connection in one shard.
  record Reader(String shard, long connection) {}

  private final LongSupplier nanos;

  /// The oldest first. Guarded by this.
  private final LinkedHashMap<Reader, Notes> notes = new LinkedHashMap<>(0);

  private static final class Notes {
    /// A ring, in which 0 is a free place.
    final long[] revisions = new long[MAX_REVISIONS];

    final long startNanos;
    int next;
    long firstMissNanos;
    long missNanos;
    int misses;

    // The bounds of the revisions for which the ring has no room.
    long lowest = Long.MAX_VALUE;
    long highest;

    Notes(long startNanos) {
      this.startNanos = startNanos;
    }

    void add(long revision) {
      if (mayInclude(revision)) {
        return;
      }
      long oldest = revisions[next];
      if (oldest > 0) {
        lowest = Math.min(lowest, oldest);
        highest = Math.max(highest, oldest);
      }
      revisions[next] = revision;
      next = (next + 1) % MAX_REVISIONS;
    }

    boolean mayInclude(long revision) {
      return (lowest <= revision && revision <= highest)
          || Arrays.stream(revisions).anyMatch(each -> each == revision);
    }
  }

  BlockReruns(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /// Whether a block of `reader` may have started at a positive `revision`.
  synchronized boolean mayHaveStartedAt(Reader reader, long revision) {
    long now = nanos.getAsLong();
    while (!notes.isEmpty() && now - notes.firstEntry().getValue().startNanos > KEEP_NANOS) {
      var _ = notes.pollFirstEntry();
    }
    var known = notes.get(reader);
    return known != null && known.mayInclude(revision);
  }

  synchronized void startedAt(Reader reader, long revision) {
    var known = notes.get(reader);
    if (known != null && nanos.getAsLong() - known.missNanos <= NOTE_NANOS) {
      known.misses = 0;
      known.add(revision);
    }
  }

  /// Counts a failed read. Returns whether the block spans shards, so that no rerun can help.
  synchronized boolean missed(Reader reader) {
    var known = notes.computeIfAbsent(reader, _ -> new Notes(nanos.getAsLong()));
    if (notes.size() > MAX_READERS) {
      var _ = notes.pollFirstEntry();
    }
    known.missNanos = nanos.getAsLong();
    known.firstMissNanos = known.misses == 0 ? known.missNanos : known.firstMissNanos;
    if (++known.misses < MAX_MISSES || known.missNanos - known.firstMissNanos < MIN_MISSING_NANOS) {
      return false;
    }
    known.misses = 0;
    return true;
  }
}
