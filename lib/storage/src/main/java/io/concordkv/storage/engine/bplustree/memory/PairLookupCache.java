package io.concordkv.storage.engine.bplustree.memory;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.memory.KeyHash;
import io.concordkv.storage.engine.memory.PairHeap;
import java.util.Arrays;

/// A cache of pair references by key hash. A key that is read repeatedly is found without a search,
/// whose nodes would often no longer be in the processor cache. Used by the loop only, which
/// reports every moved and deleted pair.
final class PairLookupCache {
  private static final long REFERENCE = (1L << PairHeap.REFERENCE_BITS) - 1;

  /// Set in the tag of each entry, so that an empty entry matches no hash.
  private static final long TAKEN = 1L << PairHeap.REFERENCE_BITS;

  private static final int MAX_PLACES = 1 << 16;

  /// The number of pairs in the tree for each cache entry.
  private static final int PAIRS = 16;

  /// Each entry has a reference and above it some bits of the key's hash.
  private long[] places = new long[1];

  /// The reference of the pair of `key`, whose [KeyHash] is `hash`; -1 if it is not cached.
  long find(Bytes key, long hash, byte[][] segments) {
    long place = places[at(hash)];
    return hasTag(place, hash) && PairHeap.hasKey(segments, place & REFERENCE, key)
        ? place & REFERENCE
        : -1;
  }

  /// Caches the reference of a pair that was read. `count` is the number of pairs in the tree.
  void read(long hash, long reference, long count) {
    if (places.length < MAX_PLACES && places.length < count / PAIRS) {
      places = new long[2 * places.length];
    }
    places[at(hash)] = tag(hash) | reference;
  }

  /// Updates the reference of a moved pair.
  void moved(Bytes key, long reference) {
    long hash = KeyHash.of(key);
    if (hasTag(places[at(hash)], hash)) {
      places[at(hash)] = tag(hash) | reference;
    }
  }

  /// Removes a deleted pair.
  void gone(Bytes key) {
    long hash = KeyHash.of(key);
    if (hasTag(places[at(hash)], hash)) {
      places[at(hash)] = 0;
    }
  }

  /// All cached references.
  long[] references() {
    return Arrays.stream(places)
        .filter(place -> place != 0)
        .map(place -> place & REFERENCE)
        .toArray();
  }

  long bytes() {
    return 8L * places.length;
  }

  private int at(long hash) {
    return (int) hash & (places.length - 1);
  }

  private static long tag(long hash) {
    return (hash & ~REFERENCE) | TAKEN;
  }

  private static boolean hasTag(long place, long hash) {
    return (place & ~REFERENCE) == tag(hash);
  }
}
