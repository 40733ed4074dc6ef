package io.concordkv.node.intent;

import io.concordkv.mvcc.Operation;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;

/// The locks and pending writes of a transaction in a shard that does not decide about it.
///
/// @param bytes the size of its row in the engine
public record Intent(
    TransactionId transaction, TransactionRank rank, Operation.GuardedCommit part, int bytes) {}
