/// Background work: compaction, checks of stored data, repair, snapshots and diagnostics.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.maintenance;

import org.jspecify.annotations.NullMarked;
