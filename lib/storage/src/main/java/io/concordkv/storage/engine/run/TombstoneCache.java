package io.concordkv.storage.engine.run;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.run.KeyGaps.Gap;
import org.jspecify.annotations.Nullable;

/// Remembers key ranges that contain only tombstones, so that scans skip each with one seek.
/// Internal to the engines, and no part of the API. Thread-safe.
///
/// Without it, each read of the head of a queue passes all removed entries until they are
/// compacted.
///
/// 1. A [MergeCursor] reports each long run of tombstones. The range is empty in its view.
/// 2. If nothing was put since that view, the range is empty in the engine, too.
/// 3. Otherwise it becomes a candidate. If a later view finds it empty again, those parts of it are
///    empty that no put has touched meanwhile. So concurrent writers do not keep the cache cold.
/// 4. A put splits the range around its key. Deletions, flushes and compactions create no key.
///
/// Each view keeps the ranges of its moment. The cache is never stored, and changes no file.
public final class TombstoneCache {
  private static final int STORE_BYTES = 512 << 10;

  /// A member may have thousands of replicas. Each scans few such ranges, because its index of live
  /// keys serves the clients.
  private static final int REPLICA_BYTES = 4 << 10;

  private final KeyGaps none;

  /// The ranges without a key in the current content.
  private KeyGaps empty;

  /// The ranges without a put after their [Gap#since()].
  private KeyGaps candidates;

  /// Grows with each change that may create a key.
  private long version;

  /// Creates a cache of at most 512 KiB.
  public TombstoneCache() {
    this(STORE_BYTES);
  }

  private TombstoneCache(int maxBytes) {
    none = new KeyGaps(maxBytes / 2);
    empty = none;
    candidates = none;
  }

  /// Creates a cache of at most 4 KiB.
  public static TombstoneCache ofReplica() {
    return new TombstoneCache(REPLICA_BYTES);
  }

  /// The empty ranges of one view. Internal to the engines.
  public final class Snapshot {
    private final long seen = version;

    /// The ranges that scans have found empty.
    private volatile KeyGaps known = empty;

    private Snapshot() {}

    /// Returns the empty range that contains `key`, or null if none is known.
    @Nullable Gap around(Bytes key) {
      return known.around(key);
    }

    /// Records that the view has no key from `from` (inclusive) to `to` (exclusive).
    void report(Bytes from, Bytes to, long tombstones) {
      synchronized (TombstoneCache.this) {
        var found = new Gap(from.detached(), to, tombstones, version);
        if (seen == version) {
          empty = empty.with(found);
          known = empty;
        } else {
          known = known.with(found);
          confirm(found, seen);
        }
      }
    }
  }

  /// Returns the ranges for a view of the current content. No write may be in progress.
  public synchronized Snapshot snapshot() {
    return new Snapshot();
  }

  /// Must be called for each batch, before a view can see it.
  public synchronized void write(WriteBatch batch) {
    if ((empty.isEmpty() && candidates.isEmpty()) || !batch.computedPairs().isEmpty()) {
      clear();
      return;
    }
    for (var change : batch.singleChanges()) {
      if (change instanceof WriteBatch.Change.Put put) {
        version++;
        empty = empty.without(put.key());
        candidates = candidates.without(put.key());
      }
    }
  }

  /// Must be called when keys arrive in another way than by a batch.
  public synchronized void clear() {
    version++;
    empty = none;
    candidates = none;
  }

  /// Handles a range that was empty at the earlier version `seen`.
  private void confirm(Gap found, long seen) {
    boolean pending = false;
    for (var candidate : candidates.overlapping(found)) {
      if (candidate.since() <= seen) {
        empty = empty.with(candidate.within(found));
      } else {
        pending = true;
      }
    }
    // If each report renewed the candidate, overlapping scans would always be too old to confirm
    // it.
    if (!pending) {
      candidates = candidates.with(found);
    }
  }
}
