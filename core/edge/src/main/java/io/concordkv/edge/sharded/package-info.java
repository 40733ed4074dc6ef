/// Serves the calls to sharded keyspaces: finds the shards of the keys, sends each shard its part,
/// and merges the responses.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.sharded;

import org.jspecify.annotations.NullMarked;
