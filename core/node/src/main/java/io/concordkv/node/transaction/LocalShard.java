package io.concordkv.node.transaction;

import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.node.requests.TransactionSteps;

/// The replica of a shard on this node, as transactions use it.
///
/// @param steps proposes the entries of transactions
/// @param state the applied state
public record LocalShard(long id, TransactionSteps steps, StoredTransactions state) {}
