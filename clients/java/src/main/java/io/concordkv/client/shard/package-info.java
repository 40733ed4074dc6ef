/// The shards of a sharded keyspace as a client sees them.
@NullMarked
package io.concordkv.client.shard;

import org.jspecify.annotations.NullMarked;
