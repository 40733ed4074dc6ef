package io.concordkv.txn;

import io.concordkv.mvcc.Operation;

/// The conditions and writes of a transaction in one shard.
///
/// @param content puts and deletions in `success`, and nothing in `failure`
/// @param user the user whose permissions count in the shard, or empty for none
/// @param userRevision the revision of the users of this shard at which the identity was proved
public record TransactionPart(
    long shard, Operation.GuardedCommit content, String user, long userRevision) {}
