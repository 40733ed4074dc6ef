/// Keyspaces in a simulated cluster: their clients, the creation and removal of keyspaces, and the
/// checks of each shard.
@NullMarked
package io.concordkv.sim.keyspace;

import org.jspecify.annotations.NullMarked;
