/// A transport between nodes of one process, for tests and for embedding. Frames are encoded and
/// decoded as on a network.
///
/// This package is internal.
@NullMarked
package io.concordkv.transport.memory;

import org.jspecify.annotations.NullMarked;
