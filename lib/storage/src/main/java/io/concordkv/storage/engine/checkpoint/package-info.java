/// Code that the checkpoints of all engines share.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.checkpoint;

import org.jspecify.annotations.NullMarked;
