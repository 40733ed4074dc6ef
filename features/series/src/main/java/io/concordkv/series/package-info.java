/// The service `Series`. Points are ordinary keys, so they need no code in the node.
///
/// - [SeriesAppends] divides an append among the shards, where [BatchWriter] stores it.
/// - [SeriesReader] reads through the service `KV`, with the permissions of its caller.
/// - [SeriesUpkeep] lets the leader of each shard run [BlockPacker], [BlockExpiry] and
///   [BlockMerger].
///
/// Keyspaces without partitions have [TailWriter], [ChunkPacker] and [ChunkReader] instead.
///
/// The reasons are in docs/decisions/0029-series-are-ordinary-keys.md.
///
/// This package is internal.
@NullMarked
package io.concordkv.series;

import org.jspecify.annotations.NullMarked;
