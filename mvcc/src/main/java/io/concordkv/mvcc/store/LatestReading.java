package io.concordkv.mvcc.store;

import io.concordkv.base.Check;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.RangeRead;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.index.LiveView;
import io.concordkv.storage.engine.View;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads the newest versions. The live index selects them; the engine provides only their values.
final class LatestReading implements RangeRead {
  private final RangeQuery query;
  private final long revision;
  private final long count;
  private final @Nullable View view;
  private final KeyspaceFormat format;
  private final long maxAnswerBytes;

  // A small range copies its entries. For a large one the index is frozen and scanned later.
  private final List<LiveEntry> entries;
  private final @Nullable LiveView live;
  private boolean done;

  /// @param entries the entries to read, unless `live` is given to find them
  /// @param view null if the index alone can answer
  LatestReading(
      RangeQuery query,
      long revision,
      long count,
      List<LiveEntry> entries,
      @Nullable LiveView live,
      @Nullable View view,
      KeyspaceFormat format,
      long maxAnswerBytes) {
    this.query = query;
    this.revision = revision;
    this.count = count;
    this.entries = entries;
    this.live = live;
    this.view = view;
    this.format = format;
    this.maxAnswerBytes = maxAnswerBytes;
  }

  @Override
  public boolean resident() {
    return live == null && view == null;
  }

  @Override
  public Result.Ranged run() {
    Check.that(!done, "a reading runs only once");
    try {
      return RangeArrangement.arrange(query, pairs(), count, revision);
    } finally {
      close();
    }
  }

  @Override
  public void close() {
    if (!done) {
      done = true;
      if (view != null) {
        view.close();
      }
    }
  }

  private List<KeyValue> pairs() {
    var found =
        live == null ? entries : live.entries(query.span(), RangeArrangement.fetches(query));
    if (view != null) {
      return new VersionReader(view, format, maxAnswerBytes).pairs(found);
    }
    var pairs = new ArrayList<KeyValue>(found.size());
    for (var entry : found) {
      pairs.add(entry.keyOnly());
    }
    return pairs;
  }
}
