/// The replicated state of transactions over several shards, in one shard: intents, transaction
/// records and the outcomes of commits. [StoredTransactions] applies the steps of transactions.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.intent;

import org.jspecify.annotations.NullMarked;
