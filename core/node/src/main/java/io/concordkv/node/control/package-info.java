/// Changes of the whole cluster: keyspaces, the placement of their shards, and the survey of the
/// load. [ClusterControl] builds the parts. They reach the shards only through [ControlledShards].
///
/// This package is internal.
@NullMarked
package io.concordkv.node.control;

import org.jspecify.annotations.NullMarked;
