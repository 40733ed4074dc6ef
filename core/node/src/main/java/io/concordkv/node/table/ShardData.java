package io.concordkv.node.table;

import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.node.journal.ShardJournal;

/// The state of a shard beside its tables, which splits and the expiry of results change.
///
/// @param opened runs when a half is complete, or a frozen parent serves again
public record ShardData(
    MvccStore store, StoredTransactions transactions, ShardJournal journal, Runnable opened) {}
