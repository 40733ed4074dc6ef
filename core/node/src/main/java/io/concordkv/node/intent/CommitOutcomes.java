package io.concordkv.node.intent;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import org.jspecify.annotations.Nullable;

/// The outcomes of commits by idempotency key, in the order of their log entries.
///
/// A hash table with linear probing over a ring of entries. It takes about 40 bytes a key, which
/// matters for a million keys.
final class CommitOutcomes {
  /// The oldest key is dropped when there are more. Above 1,165 commits a second, that is within
  /// the 15 minutes for which leaders keep the keys; see [OutcomeWindow].
  static final int MAX_KEYS = 1 << 20;

  /// The length of an idempotency key.
  static final int KEY_BYTES = 16;

  /// The memory for a key, with the free places of the arrays.
  static final long ENTRY_BYTES = 48;

  private static final int MIN_CAPACITY = 16;

  private static final int COMMITTED = 1;
  private static final int HAS_SUM = 2;
  private static final int FLAG_BITS = 2;

  // The ring of entries. `stored` has the log index and, in the lowest bits, the flags.
  private long[] high = new long[MIN_CAPACITY];

  /// The lower half of each idempotency key, in the slots of the ring.
  private long[] low = new long[MIN_CAPACITY];

  /// The log index of each outcome, with its flags in the lowest bits.
  private long[] stored = new long[MIN_CAPACITY];

  /// The results of single adds; empty before the first one.
  private long[] sums = new long[0];

  /// The fingerprints of the commits. An unknown one is 0.
  private int[] fingerprints = new int[MIN_CAPACITY];

  /// The slot of the oldest outcome.
  private int first;

  /// The number of outcomes.
  private int size;

  /// Positions in the ring plus one. A free slot has 0.
  private int[] table = new int[2 * MIN_CAPACITY];

  int size() {
    return size;
  }

  /// The number of keys that fit into the allocated memory.
  int capacity() {
    return high.length;
  }

  boolean isEmpty() {
    return size == 0;
  }

  /// Whether the commit with this key took effect, or null if its outcome is unknown.
  @Nullable Boolean find(Bytes key) {
    int place = place(key);
    return place < 0 ? null : (stored[place] & COMMITTED) != 0;
  }

  /// The result of the single add with this key, or null if there is none.
  @Nullable Long sum(Bytes key) {
    int place = place(key);
    return place < 0 || (stored[place] & HAS_SUM) == 0 ? null : sums[place];
  }

  /// Whether this key is known with another fingerprint.
  boolean isOfOther(Bytes key, int fingerprint) {
    int place = fingerprint == 0 ? -1 : place(key);
    return place >= 0 && fingerprints[place] != 0 && fingerprints[place] != fingerprint;
  }

  /// The position of a key in the ring; negative: it is unknown.
  private int place(Bytes key) {
    var in = new ByteReader(key);
    return table[slot(in.u64(), in.u64())] - 1;
  }

  /// Adds an unknown key. No other one has a higher `index`.
  void add(Bytes key, long index, boolean committed, @Nullable Long sum, int fingerprint) {
    if (size == high.length) {
      resize(2 * size);
    }
    var in = new ByteReader(key);
    int place = (first + size) & (high.length - 1);
    high[place] = in.u64();
    low[place] = in.u64();
    fingerprints[place] = fingerprint;
    stored[place] = index << FLAG_BITS | (committed ? COMMITTED : 0) | (sum == null ? 0 : HAS_SUM);
    if (sum != null) {
      sums = sums.length == 0 ? new long[high.length] : sums;
      sums[place] = sum;
    }
    table[slot(high[place], low[place])] = place + 1;
    size++;
  }

  /// The log index of the oldest key. There is one.
  long oldest() {
    return stored[first] >>> FLAG_BITS;
  }

  /// Forgets the keys of the entries up to `index`.
  void removeUpTo(long index) {
    while (size > 0 && oldest() <= index) {
      free(slot(high[first], low[first]));
      first = (first + 1) & (high.length - 1);
      size--;
    }
    // The budget counts the memory of forgotten keys as free.
    if (high.length > MIN_CAPACITY && size < high.length / 4) {
      resize(Math.max(MIN_CAPACITY, 4 * Integer.highestOneBit(size)));
    }
  }

  /// The slot of the key, or the free one where it belongs.
  private int slot(long high, long low) {
    int slot = hash(high, low);
    while (table[slot] != 0 && !isAt(table[slot] - 1, high, low)) {
      slot = (slot + 1) & (table.length - 1);
    }
    return slot;
  }

  private boolean isAt(int place, long high, long low) {
    return this.high[place] == high && this.low[place] == low;
  }

  private int hash(long high, long low) {
    long mixed = (high ^ Long.rotateLeft(low, 32)) * 0x9E3779B97F4A7C15L;
    return (int) (mixed >>> 33) & (table.length - 1);
  }

  /// Frees a slot and moves later keys back, so that no search ends too early.
  private void free(int slot) {
    int hole = slot;
    int next = (slot + 1) & (table.length - 1);
    while (table[next] != 0) {
      int place = table[next] - 1;
      int wanted = hash(high[place], low[place]);
      int mask = table.length - 1;
      if (((next - wanted) & mask) >= ((next - hole) & mask)) {
        table[hole] = table[next];
        hole = next;
      }
      next = (next + 1) & mask;
    }
    table[hole] = 0;
  }

  private void resize(int capacity) {
    int length = high.length;
    high = unrolled(high, length, new long[capacity]);
    low = unrolled(low, length, new long[capacity]);
    stored = unrolled(stored, length, new long[capacity]);
    fingerprints = unrolled(fingerprints, length, new int[capacity]);
    sums = sums.length == 0 ? sums : unrolled(sums, length, new long[capacity]);
    first = 0;
    table = new int[2 * capacity];
    for (int place = 0; place < size; place++) {
      table[slot(high[place], low[place])] = place + 1;
    }
  }

  /// Fills the array `copy` with the entries of a ring of this length, from the first one on.
  private <A> A unrolled(A ring, int length, A copy) {
    int beforeWrap = Math.min(size, length - first);
    System.arraycopy(ring, first, copy, 0, beforeWrap);
    System.arraycopy(ring, 0, copy, beforeWrap, size - beforeWrap);
    return copy;
  }
}
