/// Content that enters or leaves an engine as files: checkpoints, snapshots for replicas, and
/// ingested tables.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.lsm.transfer;

import org.jspecify.annotations.NullMarked;
