package io.concordkv.mvcc.store;

import io.concordkv.base.Check;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.RangeRead;
import io.concordkv.mvcc.Result;
import io.concordkv.storage.engine.View;

/// Reads at an old revision by scanning all stored versions of the span.
final class OldReading implements RangeRead {
  private final RangeQuery query;
  private final long revision;
  private final View view;
  private final KeyspaceFormat format;
  private final long maxAnswerBytes;
  private boolean done;

  OldReading(
      RangeQuery query, long revision, View view, KeyspaceFormat format, long maxAnswerBytes) {
    this.query = query;
    this.revision = revision;
    this.view = view;
    this.format = format;
    this.maxAnswerBytes = maxAnswerBytes;
  }

  @Override
  public boolean resident() {
    return false;
  }

  @Override
  public Result.Ranged run() {
    Check.that(!done, "a reading runs only once");
    try {
      var scan = new VersionReader(view, format, maxAnswerBytes).scan(query);
      return RangeArrangement.arrange(query, scan.pairs(), scan.count(), revision);
    } finally {
      close();
    }
  }

  @Override
  public void close() {
    if (!done) {
      done = true;
      view.close();
    }
  }
}
