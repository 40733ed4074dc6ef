/// The members of the cluster: identity of this node, changes, publication and release.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.members;

import org.jspecify.annotations.NullMarked;
