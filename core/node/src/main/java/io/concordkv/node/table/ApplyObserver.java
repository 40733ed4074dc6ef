package io.concordkv.node.table;

import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.Revision;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;

/// Follows the changes of a shard's keyspace, batch by batch. On the loop.
public interface ApplyObserver {
  /// Adds rows to the open `batch`, which has `changes`. The rows become durable together with
  /// them. All replicas must add the same rows.
  ///
  /// @param outcomes those of `changes`, in the same order
  default void addRows(List<Mutation> changes, List<Outcome> outcomes, WriteBatch batch) {}

  /// The engine has the batch. Waiting requests get their results after this call.
  default void written(List<Revision> revisions) {}
}
