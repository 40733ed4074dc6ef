package io.concordkv.node.transaction;

import io.concordkv.base.Bytes;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionRank;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A request for locks before the commit of a transaction.
///
/// @param parts the keys, at most one part for each keyspace: compared keys are locked shared,
///   deleted ones exclusively. Nothing is written. An empty list only tells that the transaction is
///   alive and keeps its locks
/// @param priority the class of a transaction without a rank
/// @param rank the rank of the transaction, or null for a new one
/// @param timeoutMillis the time in which the caller needs the response
public record LockKeysRequest(
    List<CommitRequest.Part> parts,
    Priority priority,
    @Nullable TransactionRank rank,
    long timeoutMillis) {
  public LockKeysRequest {
    parts = List.copyOf(parts);
  }

  /// The parts by shard.
  PartPlan plan(ShardMap map, ShardRouters routers) {
    var key = Bytes.wrap(new byte[CommitRequest.KEY_BYTES]);
    var commit = CommitRequest.withoutAge(parts, priority, rank, key, false, timeoutMillis);
    return PartPlan.of(commit, false, map, routers);
  }
}
