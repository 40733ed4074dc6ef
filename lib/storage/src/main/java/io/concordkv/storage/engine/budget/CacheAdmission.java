package io.concordkv.storage.engine.budget;

/// Decides whether a full cache admits an entry: only at its second miss within a short time. This
/// is the ghost queue of 2Q (Johnson and Shasha, VLDB 1994). A scan therefore evicts nothing. Reads
/// that spread over much more data than the cache holds evict little, so most of their blocks die
/// young, which is cheap for the garbage collector.
///
/// A table remembers the hashes of about half as many misses as the cache has entries. A new hash
/// replaces a random one of its set. With a fixed order of replacement, a loop over more entries
/// than the table holds would never be admitted.
///
/// Not thread-safe.
public final class CacheAdmission {
  private static final int WAYS = 16;

  /// 0 is an empty slot.
  private int[] hashes = new int[0];

  /// The state of a linear congruential generator, which selects the entry to replace.
  private int random = 1;

  /// Records a miss of `key`, and returns whether it had one recently.
  ///
  /// @param entries the number of entries in the cache
  public boolean admits(long key, int entries) {
    int wanted = WAYS * Math.max(1, entries / 2 / WAYS);
    if (hashes.length < wanted / 2 || hashes.length > 2 * wanted) {
      hashes = new int[wanted];
    }
    long mixed = key * 0x9E3779B97F4A7C15L;
    mixed = (mixed ^ (mixed >>> 32)) * 0xD6E8FEB86659FD93L;
    int first = WAYS * (int) (((mixed >>> 32) * (hashes.length / WAYS)) >>> 32);
    int hash = (int) mixed | 1;
    random = random * 1_664_525 + 1_013_904_223;
    int replaced = first + (random >>> 16) % WAYS;
    for (int slot = first; slot < first + WAYS; slot++) {
      if (hashes[slot] == hash) {
        hashes[slot] = 0;
        return true;
      }
      replaced = hashes[slot] == 0 ? slot : replaced;
    }
    hashes[replaced] = hash;
    return false;
  }
}
