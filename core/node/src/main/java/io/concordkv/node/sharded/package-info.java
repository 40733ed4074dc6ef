/// The parts of sharded keyspaces that span their shards: splits, leases, and the permissions of
/// commits.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.sharded;

import org.jspecify.annotations.NullMarked;
