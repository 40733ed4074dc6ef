package io.concordkv.node.control;

import io.concordkv.node.cluster.ShardMap;
import io.concordkv.txn.TransactionId;
import java.util.List;

/// The result of a drop that did not wait for the outcomes of transactions.
///
/// @param map the shard map without the keyspace
/// @param unsettled the known transactions that the other keyspaces must settle without it. They
///   undo each one that none of them has applied
public record ForcedDrop(ShardMap map, List<TransactionId> unsettled) {
  public ForcedDrop {
    unsettled = List.copyOf(unsettled);
  }
}
