package io.concordkv.storage.engine.run;

import io.concordkv.base.Bytes;
import org.jspecify.annotations.Nullable;

/// A cursor over a sorted run, in which each key occurs once. It moves in both directions and has
/// no position before the first seek.
public interface SortedRun {
  /// Whether the cursor is at an entry.
  boolean valid();

  /// Seeks the first key at or above `key`.
  void toCeiling(Bytes key);

  /// Seeks the last key below `key`, or the very last for null.
  void toLower(@Nullable Bytes key);

  void next();

  void previous();

  Bytes key();

  /// Null for a tombstone.
  @Nullable Bytes value();

  /// Whether the entry is a tombstone. Cheaper than [#value()] if the value is in another file.
  default boolean deletes() {
    return value() == null;
  }

  /// The location of a separated value; null for other entries.
  default @Nullable ValueReference reference() {
    return null;
  }

  /// The range tombstones of the run; null if there are none.
  default @Nullable RangeTombstones deletions() {
    return null;
  }
}
