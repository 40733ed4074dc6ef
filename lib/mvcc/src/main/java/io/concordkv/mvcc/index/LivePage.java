package io.concordkv.mvcc.index;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.memory.KeyPrefix;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A page of the live index. A page of an older epoch may belong to a frozen view. It is never
/// modified, but copied first.
///
/// A comparison with a key costs a cache miss. So the page stores four bytes of each key beside its
/// slot: those after the bytes that all its keys have in common. A search usually reads one key.
abstract sealed class LivePage permits LiveLeaf, LiveBranch {
  final long epoch;

  /// The number of keys or children.
  int size;

  /// The keys of a leaf, or the lower bounds of the children of a branch.
  final byte[][] keys;

  private final int[] prefixes;

  /// All keys from [#firstSearched()] on start with this many equal bytes.
  private int commonBytes;

  LivePage(long epoch, int capacity) {
    this.epoch = epoch;
    keys = new byte[capacity][];
    prefixes = new int[capacity];
  }

  /// Creates a writable copy.
  LivePage(long epoch, LivePage of) {
    this.epoch = epoch;
    size = of.size;
    keys = of.keys.clone();
    prefixes = of.prefixes.clone();
    commonBytes = of.commonBytes;
  }

  /// The first slot whose key is ever compared.
  abstract int firstSearched();

  /// The slot of `key`, or `-1 - slot` of its insertion point.
  final int find(Bytes key) {
    int first = firstSearched();
    int prefix = prefix(key.sharedArray(), key.sharedOffset(), key.length());
    int low = first;
    int high = size - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order = Integer.compare(prefixes[middle], prefix);
      order = order == 0 ? compare(keys[middle], key) : order;
      if (order == 0) {
        return middle;
      } else if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    // The prefixes are only valid for a key with the common bytes.
    int side = first < size ? compareCommon(key) : 0;
    return -1 - (side < 0 ? first : side > 0 ? size : low);
  }

  private int compareCommon(Bytes key) {
    int from = key.sharedOffset();
    int to = from + Math.min(key.length(), commonBytes);
    return Arrays.compareUnsigned(
        key.sharedArray(), from, to, keys[firstSearched()], 0, commonBytes);
  }

  private int prefix(byte[] array, int offset, int length) {
    return (int) (KeyPrefix.of(array, offset + commonBytes, length - commonBytes) >> Integer.SIZE);
  }

  /// Inserts a key and increments [#size]. The page must have room.
  final void insertKey(int slot, byte[] key) {
    boolean fits = size > firstSearched() && compareCommon(Bytes.wrap(key)) == 0;
    System.arraycopy(keys, slot, keys, slot + 1, size - slot);
    System.arraycopy(prefixes, slot, prefixes, slot + 1, size - slot);
    keys[slot] = key;
    size++;
    if (fits) {
      prefixes[slot] = prefix(key, 0, key.length);
    } else {
      computePrefixes();
    }
  }

  /// Removes the keys of the slots from `from` to `to` (exclusive), and reduces [#size].
  final void removeKeys(int from, int to) {
    System.arraycopy(keys, to, keys, from, size - to);
    System.arraycopy(prefixes, to, prefixes, from, size - to);
    Arrays.fill(keys, size - (to - from), size, null);
    size -= to - from;
  }

  /// Finds the longest common start of the keys, and the prefixes after it.
  final void computePrefixes() {
    int first = firstSearched();
    if (first < size) {
      int differs = Arrays.mismatch(keys[first], keys[size - 1]);
      commonBytes = differs < 0 ? keys[first].length : differs;
      for (int slot = first; slot < size; slot++) {
        prefixes[slot] = prefix(keys[slot], 0, keys[slot].length);
      }
    }
  }

  /// Returns this page if it is writable, otherwise a writable copy.
  abstract LivePage owned(long epoch);

  /// Sets an entry. If the page overflows, returns a new page for its right part.
  ///
  /// @param path the result of the search for its key in each page; this page is at `depth`
  abstract @Nullable LivePage put(LiveEntry entry, int[] path, int depth, long epoch);

  /// Removes `key`, which must exist.
  abstract void remove(Bytes key, long epoch);

  /// Removes the keys from `from` (inclusive) to `to` (exclusive), or to the end if `to` is null.
  abstract void removeRange(Bytes from, @Nullable Bytes to, long epoch);

  /// Appends all entries of the next page to the right, whose keys are at least `bound`.
  abstract void absorb(LivePage right, byte[] bound);

  /// The number of keys in this subtree.
  abstract long count();

  /// The total length of the keys in this subtree.
  abstract long keyBytes();

  /// The total length of the values in this subtree.
  abstract long valueBytes();

  final byte[] least() {
    return keys[0];
  }

  static int compare(byte[] mine, Bytes key) {
    int offset = key.sharedOffset();
    return Arrays.compareUnsigned(
        mine, 0, mine.length, key.sharedArray(), offset, offset + key.length());
  }
}
