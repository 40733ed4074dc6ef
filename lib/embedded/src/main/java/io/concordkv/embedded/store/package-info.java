/// The store behind its single loop: an engine and a write-ahead log.
///
/// [Store] is the entry point. All classes here run on its loop, without locks, and reach the disk
/// and the clock through an `Env`, so a simulator can run them as they are. [StoreRemoval],
/// [SalvageJob] and [OfflineStore] work on a closed store.
///
/// This package is internal.
@NullMarked
package io.concordkv.embedded.store;

import org.jspecify.annotations.NullMarked;
