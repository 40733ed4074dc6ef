/// The cluster as the source and as the destination of a copy. docs/decisions/0023 has the reasons.
///
/// | layer | caller | server |
/// |---|---|---|
/// | a job and any member | `ClusterSource`, `ClusterDestination` | `SourceCalls`, `DestinationCalls` |
/// | a member and the leader of a shard | `ShardCalls` | `JournalKeeper` |
///
/// The leader of the default shard runs `DestinationDriver`, which replays and promotes a copy.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.copy;

import org.jspecify.annotations.NullMarked;
