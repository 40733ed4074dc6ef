package io.concordkv.mvcc.index;

import io.concordkv.base.Bytes;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A page of the live index. A page of an older epoch may belong to a frozen view. It is never
/// modified, but copied first.
abstract sealed class LivePage permits LiveLeaf, LiveBranch {
  final long epoch;

  /// The number of keys or children.
  int size;

  LivePage(long epoch) {
    this.epoch = epoch;
  }

  /// Returns this page if it is writable, otherwise a writable copy.
  abstract LivePage owned(long epoch);

  /// Sets an entry. If the page overflows, returns a new page for its right part.
  ///
  /// @param path the result of the search for its key in each page; this page is at `depth`
  abstract @Nullable LivePage put(LiveEntry entry, int[] path, int depth, long epoch);

  /// Removes `key`, which must exist.
  abstract void remove(Bytes key, long epoch);

  /// Removes the keys from `from` (inclusive) to `to` (exclusive; null: no limit).
  abstract void removeRange(Bytes from, @Nullable Bytes to, long epoch);

  /// Appends all entries of the next page to the right, whose keys are at least `bound`.
  abstract void absorb(LivePage right, byte[] bound);

  /// The number of keys in this subtree.
  abstract long count();

  /// The total length of the keys in this subtree.
  abstract long keyBytes();

  /// The total length of the values in this subtree.
  abstract long valueBytes();

  abstract byte[] least();

  static int compare(byte[] mine, Bytes key) {
    int offset = key.sharedOffset();
    return Arrays.compareUnsigned(
        mine, 0, mine.length, key.sharedArray(), offset, offset + key.length());
  }
}
