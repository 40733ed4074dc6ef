/// The keyspace of one shard. Every change creates a revision. Old revisions stay readable until
/// they are compacted. A guarded commit compares and writes atomically. [MvccStore] is the entry
/// point.
///
/// This package is internal.
@NullMarked
package io.concordkv.mvcc.store;

import org.jspecify.annotations.NullMarked;
