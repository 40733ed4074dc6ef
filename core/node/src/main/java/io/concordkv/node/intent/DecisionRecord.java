package io.concordkv.node.intent;

import java.util.List;

/// The record of a committed transaction.
///
/// @param participants the other shards of the transaction
/// @param revision that of all its writes in an ordered keyspace, and otherwise 0
record DecisionRecord(List<Long> participants, long revision) {}
