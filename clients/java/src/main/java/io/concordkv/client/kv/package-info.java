/// Ranges, batches and optimistic transactions of a client. The classes build requests and read
/// answers; [io.concordkv.client.ConcordClient] sends them.
///
/// This package is internal, except for `Guarded`, `IsolationLevel`, `KeyScan`, `KvBatch`,
/// `LockLostException`, `OptimisticTransaction`, `PrefixRange`.
@NullMarked
package io.concordkv.client.kv;

import org.jspecify.annotations.NullMarked;
