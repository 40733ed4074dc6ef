package io.concordkv.mvcc.watch;

import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Timer;
import io.concordkv.mvcc.store.HistoryPage;
import io.concordkv.mvcc.store.MvccStore;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The history for lagging watches, and which of them a compaction cancels. On the loop.
///
/// A watch may lag although its client has kept up: after a long deletion, or for a previous pair.
/// The history before the latest compaction stays readable for such watches, for at most [#PERIOD].
final class CompactionGrace {
  static final Duration PERIOD = Duration.ofSeconds(5);

  private final MvccStore store;
  private final Scheduler loop;

  /// The store's compact revision when this object last looked.
  private long compactRevision;

  /// The history from before the last compaction, while lagging watches may read it; otherwise
  /// null.
  private HistoryPage.@Nullable Retained retained;

  /// The timer that releases `retained`, or null.
  private @Nullable Timer expiry;

  /// The history that a worker is reading. It is closed only after that read.
  private HistoryPage.@Nullable Retained inUse;

  CompactionGrace(MvccStore store, Scheduler loop) {
    this.store = store;
    this.loop = loop;
    compactRevision = store.compactRevision();
  }

  /// Retains the history if the store was compacted since the last call. Returns whether it was.
  boolean noticeCompaction() {
    if (compactRevision == store.compactRevision()) {
      return false;
    }
    compactRevision = store.compactRevision();
    release();
    retained = HistoryPage.Retained.of(store);
    expiry = loop.afterOrAtEnd(PERIOD, this::release);
    return true;
  }

  /// Whether a lagging watch needs revisions that it can no longer get.
  boolean isCompacted(RegisteredWatch watch) {
    return watch.next < store.compactRevision() && !protects(watch);
  }

  private boolean protects(RegisteredWatch watch) {
    return watch.keptUp
        && watch.next < compactRevision
        && retained != null
        && retained.contains(watch.next);
  }

  /// The next part of the history for a group without compacted watches. Run it on a worker, and
  /// call [#readEnded] afterwards.
  Supplier<HistoryPage> history(List<RegisteredWatch> group, int revisions, long revisionBytes) {
    long from = group.getFirst().next;
    var keys = new WatchedKeys(group);
    boolean previous = group.stream().anyMatch(watch -> watch.previous);
    inUse = from < store.compactRevision() ? retained : null;
    return inUse == null
        ? store.history(from, revisions, keys, previous, revisionBytes)
        : inUse.history(from, revisions, keys, previous, revisionBytes);
  }

  void readEnded() {
    if (inUse != null && !inUse.equals(retained)) {
      inUse.close();
    }
    inUse = null;
  }

  /// Ends the period early if no watch needs it.
  ///
  /// @param published the last revision that the synced watches have
  void releaseIfUnused(LaggingWatches lagging, long published) {
    if (expiry != null
        && published + 1 >= compactRevision
        && lagging.all().stream().noneMatch(this::protects)) {
      release();
    }
  }

  void release() {
    if (retained != null && !retained.equals(inUse)) {
      retained.close();
    }
    if (expiry != null) {
      expiry.cancel();
    }
    retained = null;
    expiry = null;
  }
}
