package io.concordkv.storage.engine.memory;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import org.jspecify.annotations.Nullable;

/// The data structure that holds the pairs of an engine in memory. One thread writes it, the loop
/// of the engine.
///
/// Other threads may read a frozen content until its epoch ends. They receive it through a
/// hand-over with memory ordering, so only changes *after* the freeze need care: write them to
/// memory that no reader of an open epoch accesses, or publish them with release.
public interface MemoryContent {
  @Nullable Bytes get(Bytes key);

  void put(Bytes key, Bytes value);

  /// Deletes a key. Does nothing if it does not exist.
  void delete(Bytes key);

  /// Adds a pair with a key above all others. Used to load sorted pairs.
  default void append(Bytes key, Bytes value) {
    put(key, value);
  }

  /// The current pairs, readable until `epoch` ends.
  Frozen freeze(Epoch epoch);

  /// Called after each batch: does a small part of the pending cleanup.
  default void tidy() {}

  /// Frees as much memory as possible.
  default void reclaim() {}

  /// The number of pairs.
  long count();

  /// The approximate memory size in bytes.
  long bytes();

  /// Checks the invariants of the structure and fails with an [io.concordkv.base.InvariantError].
  /// Reads all data; for tests and diagnosis.
  default void validate() {}

  /// The content of one epoch.
  interface Frozen {
    @Nullable Bytes get(Bytes key);

    /// An unpositioned walk, which will be used only for keys in `range`.
    PairWalk walk(KeyRange range);
  }
}
