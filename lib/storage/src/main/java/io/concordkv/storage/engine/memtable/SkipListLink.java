package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import org.jspecify.annotations.Nullable;

/// A version of a key. The versions of a key form a chain, newest first.
final class SkipListLink {
  /// The memory of a version without its value, in bytes: two objects with their headers.
  static final int OVERHEAD_BYTES = 56;

  final long sequence;

  /// Null if the key was deleted.
  final @Nullable Bytes value;

  final @Nullable SkipListLink older;

  SkipListLink(long sequence, @Nullable Bytes value, @Nullable SkipListLink older) {
    this.sequence = sequence;
    this.value = value;
    this.older = older;
  }

  /// The newest version in the chain from `newest` on that is visible at `sequence`.
  static @Nullable SkipListLink visible(@Nullable SkipListLink newest, long sequence) {
    var version = newest;
    while (version != null && version.sequence > sequence) {
      version = version.older;
    }
    return version;
  }
}
