package io.concordkv.mvcc.store;

import io.concordkv.mvcc.PurgeStep;
import io.concordkv.mvcc.store.KeyspaceFormat.HistoryKey;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The progress of the purge that follows a compaction, and its next step. It is not stored: after
/// a restart, an incomplete purge begins again. On the loop.
final class PurgeProgress {
  /// The compact revision that the last step has purged towards.
  private long purging;

  /// The last history row that this purge has deleted, or null before its first step.
  private @Nullable HistoryKey purgedTo;

  /// Whether a compaction has happened whose rows are all still stored.
  private boolean unpurged;

  /// Whether purge steps are suspended.
  private boolean keepsRows;

  /// Whether all rows that the latest compaction made unreadable are certainly still stored.
  boolean hasAllRows() {
    return unpurged;
  }

  void compacted() {
    unpurged = true;
  }

  void keepRows(boolean keep) {
    keepsRows = keep;
  }

  /// The next step of at most `changes` that deletes rows below the last compact revision, or null
  /// once none are left.
  @Nullable PurgeStep next(ResidentKeyspace keyspace, int changes) {
    long target = keyspace.compactRevision;
    if (keepsRows || keyspace.purgedRevision >= target) {
      return null;
    }
    var after = purging == target ? purgedTo : null;
    return after == null
        ? new PurgeStep(target, 0, 0, changes)
        : new PurgeStep(target, after.main(), after.sub(), changes);
  }

  /// Returns the search for the rows to delete in `step`, or null if the step belongs to another
  /// compaction or has nothing left to delete.
  @Nullable Supplier<PurgeRows> search(MvccStore store, PurgeStep step, boolean shortens) {
    var keyspace = store.keyspace;
    if (keepsRows
        || step.target() != keyspace.compactRevision
        || keyspace.purgedRevision >= step.target()) {
      return null;
    }
    long kept = Math.max(0, Math.max(keyspace.previousCompactRevision, keyspace.purgedRevision));
    var view = store.engine.view();
    var live = keyspace.live.freeze();
    return () -> {
      try (view) {
        return PurgeRows.find(view, live, store.format, step, kept, shortens);
      }
    };
  }

  /// Notes that the rows of a step are deleted.
  void advance(PurgeRows found) {
    unpurged = false;
    purging = found.target;
    purgedTo = found.last;
  }

  /// Forgets the progress, because the rows are replaced.
  void reset() {
    unpurged = false;
    purgedTo = null;
  }
}
