package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.View;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The change history as it was before the latest compaction. It holds a view of the engine, so
/// close it soon, and only after its reads.
public final class RetainedHistory implements AutoCloseable {
  private final MvccStore store;
  private final View view;
  private final long era;
  private final long oldest;
  private final long revision;

  private RetainedHistory(MvccStore store) {
    this.store = store;
    view = store.engine.view();
    era = store.era;
    oldest = store.keyspace.previousCompactRevision;
    revision = store.revision();
  }

  /// Null unless `store` has applied its latest compaction, and no step of the purge. On the loop.
  public static @Nullable RetainedHistory of(MvccStore store) {
    return store.purge.hasAllRows() && !store.reloading() ? new RetainedHistory(store) : null;
  }

  /// Whether a read can start at `from`. On the loop.
  public boolean contains(long from) {
    return era == store.era && from >= oldest && from <= revision;
  }

  /// As [MvccStore#history(long, int, Predicate, boolean, long)].
  public Supplier<HistoryPage> history(
      long from, int limit, Predicate<Bytes> wanted, boolean previous, long revisionBytes) {
    var request =
        new HistoryPage.Request(
            from, limit, store.options.historyBytes(), wanted, previous, revisionBytes);
    return () -> HistoryPage.read(view, store.format, request, revision, oldest);
  }

  @Override
  public void close() {
    view.close();
  }
}
