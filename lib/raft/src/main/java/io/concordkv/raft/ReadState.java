package io.concordkv.raft;

/// The response to a read index request. A read is linearizable once `index` is applied. `index` 0:
/// refused, because there is no leader; ask again later.
public record ReadState(long token, long index) {}
