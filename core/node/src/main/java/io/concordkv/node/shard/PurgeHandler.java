package io.concordkv.node.shard;

import io.concordkv.base.CorruptionError;
import io.concordkv.mvcc.store.PurgeRows;
import io.concordkv.storage.engine.WriteBatch;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Deletes the versions that a compaction has made unreachable.
record PurgeHandler(
    CommandApplier.Target shard,
    PurgeSearch search,
    Consumer<CorruptionError> damaged,
    ShardListener listener)
    implements BatchHandler<ApplyBatch.Purge> {

  @Override
  public void prepare(ApplyBatch.Purge batch, Consumer<Prepared> ready) {
    Consumer<PurgeRows> found = purged -> ready.accept(rows -> apply(batch, purged, rows));
    if (shard.journal().isLoading() || !search.find(batch.step(), found, damaged)) {
      ready.accept(rows -> apply(batch, null, rows));
    }
  }

  private Result apply(ApplyBatch.Purge batch, @Nullable PurgeRows purged, WriteBatch rows) {
    if (purged != null) {
      shard.store().purged(purged, rows);
    }
    Runnable respond = () -> listener.settled(batch.request(), null);
    return new Result(AppliedChanges.NONE, purged, Sequel.NONE, false, respond);
  }
}
