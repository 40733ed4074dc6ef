/// The small tables of a shard beside its keyspace: members, alarms, times of leases, the shard map
/// and users. Each is in memory and in the engine, and changes only by log commands. [ShardTables]
/// lists them.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.table;

import org.jspecify.annotations.NullMarked;
