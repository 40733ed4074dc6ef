/// Blocks: the sorted entries of which tables consist, their compression and their cache.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.lsm.block;

import org.jspecify.annotations.NullMarked;
