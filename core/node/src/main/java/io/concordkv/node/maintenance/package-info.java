/// Background work: compaction, checks of stored data, repair, snapshots and diagnostics.
@NullMarked
package io.concordkv.node.maintenance;

import org.jspecify.annotations.NullMarked;
