/// A keyspace as the shadow of an etcd: the requests of its replicator, and their checks.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.shadow;

import org.jspecify.annotations.NullMarked;
