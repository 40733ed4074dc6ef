package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import org.jspecify.annotations.Nullable;

/// An ordered map of bytes that keeps all versions of a key.
///
/// One thread writes. Any number of threads read at the same time without a lock, each at a
/// sequence number whose writes were complete before the reader got it. Later versions have higher
/// numbers, and readers skip them.
interface VersionedMap {
  /// Adds a version of `key` at `sequence`, which must not be below that of any earlier version. A
  /// version with the same sequence number is replaced. A null `value` deletes.
  void put(Bytes key, long hash, @Nullable Bytes value, long sequence);

  /// The version of `key` visible at `sequence`, or null.
  @Nullable KeyVersion find(Bytes key, long hash, long sequence);

  /// A walk over the keys visible at `sequence`, including deleted ones.
  VersionedRun walk(long sequence);

  /// The number of keys, including deleted ones.
  long keys();

  /// The number of keys without a deletion as newest version.
  long live();

  /// The approximate memory size in bytes.
  long bytes();
}
