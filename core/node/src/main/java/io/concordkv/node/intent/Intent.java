package io.concordkv.node.intent;

import io.concordkv.mvcc.Operation;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;

/// The locks and pending writes of a transaction in a shard that does not decide about it.
///
/// @param revision that of its `prepare` entry in an ordered shard, and otherwise 0. Its writes get
///   a higher one
/// @param bytes the size of its row in the engine
public record Intent(
    TransactionId transaction,
    TransactionRank rank,
    Operation.GuardedCommit part,
    long revision,
    int bytes) {
  /// Whether it can write below later revisions of its shard.
  boolean writesLate() {
    return revision > 0 && !part.success().isEmpty();
  }
}
