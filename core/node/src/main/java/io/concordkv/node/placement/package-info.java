/// Decides which nodes have the replicas of each shard, and which of them leads. The decisions are
/// functions of the shard map, the state of the nodes and their load.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.placement;

import org.jspecify.annotations.NullMarked;
