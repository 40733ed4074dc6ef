/// Mapping between the messages of etcd and the records of the node, and the checks that etcd makes
/// before a request reaches the log. All functions are pure.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.wire;

import org.jspecify.annotations.NullMarked;
