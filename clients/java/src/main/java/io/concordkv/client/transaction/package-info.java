/// Transactions over several keyspaces. Programs start them with
/// [io.concordkv.client.ConcordClient#transact(TransactionIsolation, java.util.function.Function)].
@NullMarked
package io.concordkv.client.transaction;

import org.jspecify.annotations.NullMarked;
