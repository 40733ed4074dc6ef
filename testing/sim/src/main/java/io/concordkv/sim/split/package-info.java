/// Clients of a sharded keyspace whose shards are split, with their checks.
@NullMarked
package io.concordkv.sim.split;

import org.jspecify.annotations.NullMarked;
