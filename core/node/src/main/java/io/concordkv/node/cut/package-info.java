/// Consistent cuts: one revision of each shard of a keyspace, all current at the same moment. They
/// are the basis of snapshot reads. [io.concordkv.node.cut.ConsistentCuts] describes the protocol.
/// The reasons are in docs/decisions/0034-snapshots-pause-commits.md.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.cut;

import org.jspecify.annotations.NullMarked;
