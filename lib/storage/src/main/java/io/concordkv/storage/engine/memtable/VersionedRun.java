package io.concordkv.storage.engine.memtable;

import io.concordkv.storage.engine.run.SortedRun;

/// A position among the keys of a [VersionedMap].
interface VersionedRun extends SortedRun {
  /// The sequence number of the current version.
  long sequence();
}
