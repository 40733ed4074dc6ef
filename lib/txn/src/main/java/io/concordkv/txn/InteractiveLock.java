package io.concordkv.txn;

/// The request of a transaction for locks in one shard, before its commit.
///
/// @param gateway the node of the client, which gets the response
/// @param number distinguishes the requests of this gateway
/// @param holdsOthers whether the transaction may have other locks. Without any, it cannot be part
///   of a deadlock
/// @param waitMillis the time for which the request may wait
/// @param part the keys: compared ones are locked shared, written ones exclusively. Nothing is
///   written
public record InteractiveLock(
    long gateway,
    long number,
    TransactionRank rank,
    boolean holdsOthers,
    long waitMillis,
    TransactionPart part) {}
