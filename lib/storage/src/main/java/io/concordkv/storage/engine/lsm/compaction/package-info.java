/// Compaction: the choice of tables to merge, the merge, and the write throttle that follows from
/// the pending work.
@NullMarked
package io.concordkv.storage.engine.lsm.compaction;

import org.jspecify.annotations.NullMarked;
