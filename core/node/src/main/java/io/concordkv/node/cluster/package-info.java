/// The shard map: which keyspaces exist, which shards they have, and on which nodes. Immutable
/// values and their codec, without any other part of a node.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.cluster;

import org.jspecify.annotations.NullMarked;
