/// Transactions over several keyspaces. Programs start them with
/// [io.concordkv.client.ConcordClient#transact(TransactionIsolation, java.util.function.Function)].
///
/// This package is internal, except for `ClientTransaction`, `StoreCalls`,
/// `TransactionConflictException`, `TransactionIsolation`, `TransactionPriority`.
@NullMarked
package io.concordkv.client.transaction;

import org.jspecify.annotations.NullMarked;
