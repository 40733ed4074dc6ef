package io.concordkv.node.transaction;

import io.concordkv.base.Bytes;
import io.concordkv.txn.TransactionRank;
import java.util.List;

/// A transaction that holds locks in a shard.
///
/// @param name that of the commit; before it, the name of the rank
/// @param keyspace the keyspace of the shard
/// @param keys the first locked keys
/// @param ageMillis the time since this node saw the locks first
/// @param coordinator the name of the keyspace that decides about the commit, or else a description
///   of its shard. It is empty if the commit has not begun
public record OpenTransaction(
    String name,
    TransactionRank rank,
    long shard,
    int keyspace,
    List<Bytes> keys,
    long ageMillis,
    String coordinator) {
  public OpenTransaction {
    keys = List.copyOf(keys);
  }
}
