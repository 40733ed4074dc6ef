package io.concordkv.raft;

/// The response to a read index request. A read is linearizable once `index` is applied. An `index`
/// of 0 is a refusal because there is no leader; ask again later.
public record ReadState(long token, long index) {}
