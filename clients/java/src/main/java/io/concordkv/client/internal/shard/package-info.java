/// The shards of a sharded keyspace as a client sees them.
///
/// This package is internal.
@NullMarked
package io.concordkv.client.internal.shard;

import org.jspecify.annotations.NullMarked;
