/// Concurrency control on the loop of a store: locks for pessimistic transactions, and the recent
/// writes that optimistic commits are validated against.
///
/// [LockTable] decides which requests are granted and which wait, without time or threads.
/// [StoreLocks] adds timeouts and replies. [RecentWrites] finds the conflicts of a commit.
///
/// This package is internal.
@NullMarked
package io.concordkv.embedded.lock;

import org.jspecify.annotations.NullMarked;
