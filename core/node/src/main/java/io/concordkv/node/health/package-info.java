/// A member watches its own disk, its files and the progress of its replicas.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.health;

import org.jspecify.annotations.NullMarked;
