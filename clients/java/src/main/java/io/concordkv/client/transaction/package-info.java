/// Transactions over keys in any shards and keyspaces. Programs start them with
/// [io.concordkv.client.ConcordClient#transact(java.util.function.Function)].
@NullMarked
package io.concordkv.client.transaction;

import org.jspecify.annotations.NullMarked;
