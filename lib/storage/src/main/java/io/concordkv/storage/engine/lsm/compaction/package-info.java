/// Compaction: the choice of tables to merge, the merge, and the write throttle that follows from
/// the pending work.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.lsm.compaction;

import org.jspecify.annotations.NullMarked;
