package io.concordkv.mvcc.store;

import io.concordkv.mvcc.Mutation;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;

/// Makes all revisions that clients know unreadable, after a restore or a failover.
public final class RevisionBump {
  private RevisionBump() {}

  /// Jumps to a higher `revision` and compacts to it, as a change in `batch`.
  public static void apply(MvccStore store, long revision, WriteBatch batch) {
    store.keyspace.revisions.skipTo(revision);
    var _ = store.apply(List.of(new Mutation.Compact(revision)), LoadedValues.NOTHING, batch);
  }
}
