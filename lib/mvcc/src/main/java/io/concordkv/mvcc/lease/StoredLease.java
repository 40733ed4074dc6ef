package io.concordkv.mvcc.lease;

/// A lease as it is replicated. Only the leader's [Lessor] tracks the remaining time.
public record StoredLease(long id, long ttlSeconds) {}
