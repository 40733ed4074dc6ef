package io.concordkv.storage.engine.bplustree.memory;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.memory.KeyPrefix;
import io.concordkv.storage.engine.memory.PairHeap;
import java.util.Arrays;

/// A node with references to pairs of a [PairHeap] in key order, each beside a prefix of its key.
///
/// Cache misses dominate the cost of a search. So the last prefix of each group of pairs is
/// repeated at the start of the node, and a search reads these and one group. Each reference also
/// holds the lengths of the key and the pair. So a key that ends within its prefix is found,
/// overwritten and deleted without access to the pair.
///
/// The prefixes omit the bytes that all keys have in common (Graefe, "Modern B-Tree Techniques",
/// 2011, section 3.4). Otherwise keys like paths or numbers with leading zeros would have equal
/// prefixes. Most nodes share the array with these bytes.
final class LeafNode extends TreeNode {
  private static final int OBJECT_BYTES = 56;
  private static final int FEW = 4;

  /// The number of pairs in a group.
  private static final int GROUP = 8;

  /// A slot has a reference in its low bits. Above it are two bytes with the size of the pair, 0 if
  /// it is too large for them, and one byte with the length of the key, at most [#LONG].
  private static final long REFERENCE = (1L << PairHeap.REFERENCE_BITS) - 1;

  private static final int LONG = 0xFF;

  private static final byte[] NONE = new byte[0];

  /// The number of key-value pairs.
  private int size;

  /// The index of the first pair in `slots`.
  private int first;

  /// The prefix that all keys share.
  private byte[] common = NONE;

  /// The last prefix of each full group, then from `first` on the prefix and the reference of each
  /// pair.
  private long[] slots;

  /// Creates a node for `capacity` pairs.
  LeafNode(long born, int capacity) {
    super(born);
    first = groups(capacity);
    slots = new long[first + 2 * capacity];
  }

  private LeafNode(LeafNode other, long now) {
    super(now);
    size = other.size;
    first = other.first;
    common = other.common;
    slots = other.slots.clone();
  }

  LeafNode(long born) {
    this(born, FEW);
  }

  @Override
  LeafNode copy(long now) {
    return new LeafNode(this, now);
  }

  @Override
  int size() {
    return size;
  }

  /// The index of `key`, or the complement of its insertion point.
  int find(Bytes key, byte[][] segments) {
    int side = KeyPrefix.compareStart(common, key);
    if (side != 0) {
      return side < 0 ? ~0 : ~size;
    }
    long prefix = KeyPrefix.of(key, common.length);
    int low = below(prefix);
    int high = low;
    while (high < size && prefix(high) == prefix) {
      high++;
    }
    // The prefixes usually differ, so at most one key is left.
    while (low < high) {
      int middle = (low + high) >>> 1;
      int order = compare(middle, key, segments);
      if (order == 0) {
        return middle;
      } else if (order < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return ~low;
  }

  /// The number of prefixes below `prefix`. The steps do not depend on each other, so their loads
  /// overlap.
  private int below(long prefix) {
    int groups = 0;
    for (int i = 0; i < size / GROUP; i++) {
      groups += slots[i] < prefix ? 1 : 0;
    }
    int below = groups * GROUP;
    int end = Math.min(below + GROUP, size);
    int more = 0;
    for (int i = below; i < end; i++) {
      more += prefix(i) < prefix ? 1 : 0;
    }
    return below + more;
  }

  /// Whether all keys are below `key`.
  boolean isBelow(Bytes key, byte[][] segments) {
    if (size == 0) {
      return true;
    }
    int side = KeyPrefix.compareStart(common, key);
    if (side != 0) {
      return side > 0;
    }
    long prefix = KeyPrefix.of(key, common.length);
    long last = prefix(size - 1);
    return last < prefix || (last == prefix && compare(size - 1, key, segments) < 0);
  }

  /// Compares the key at `at` with `key`, which has the same prefix.
  private int compare(int at, Bytes key, byte[][] segments) {
    int length = keyLength(at);
    int shorter = Math.min(length, key.length());
    // Prefixes are padded with zeros, so the longer key has only zeros behind the shorter one.
    return shorter < LONG && shorter <= common.length + Long.BYTES
        ? Integer.compare(length, key.length())
        : PairHeap.compareKey(segments, reference(at), key);
  }

  private int keyLength(int at) {
    return (int) (slots[first + 2 * at + 1] >>> (PairHeap.REFERENCE_BITS + PairHeap.SIZE_BITS));
  }

  private long prefix(int at) {
    return slots[first + 2 * at];
  }

  long reference(int at) {
    return slots[first + 2 * at + 1] & REFERENCE;
  }

  /// The size of the pair at `at` in the heap.
  int pairBytes(int at, byte[][] segments) {
    int known = (int) (slots[first + 2 * at + 1] >>> PairHeap.REFERENCE_BITS) & 0xFFFF;
    return PairHeap.size(segments, reference(at), known);
  }

  /// Sets the new reference and lengths of a pair after its value changed.
  void replace(int at, Bytes key, Bytes value, long reference) {
    slots[first + 2 * at + 1] = withLengths(reference, key, value);
  }

  /// Sets the new reference of a moved pair.
  void setReference(int at, long reference) {
    int place = first + 2 * at + 1;
    slots[place] = (slots[place] & ~REFERENCE) | reference;
  }

  private static long withLengths(long reference, Bytes key, Bytes value) {
    long length = Math.min(key.length(), LONG);
    long lengths = length << PairHeap.SIZE_BITS | PairHeap.shortSize(key, value);
    return lengths << PairHeap.REFERENCE_BITS | reference;
  }

  /// Inserts a pair stored at `reference` before index `at`. A full node grows, to at most `most`
  /// pairs.
  void insert(int at, Bytes key, Bytes value, long reference, int most, byte[][] segments) {
    if (KeyPrefix.compareStart(common, key) != 0) {
      share(KeyPrefix.common(Bytes.wrap(common), key), key, segments);
    }
    if (size == capacity()) {
      makeRoom(Math.min(most, Math.max(FEW, 2 * size)));
    }
    int place = first + 2 * at;
    System.arraycopy(slots, place, slots, place + 2, 2 * (size - at));
    slots[place] = KeyPrefix.of(key, common.length);
    slots[place + 1] = withLengths(reference, key, value);
    size++;
    keepDistinguishable(at, segments);
  }

  void remove(int at) {
    int place = first + 2 * at;
    System.arraycopy(slots, place + 2, slots, place, 2 * (size - at - 1));
    size--;
    repeat(at);
  }

  /// Appends the pairs `from` to `to` (exclusive) of `other`. The capacity must suffice.
  void take(LeafNode other, int from, int to, byte[][] segments) {
    System.arraycopy(other.slots, other.first + 2 * from, slots, first + 2 * size, 2 * (to - from));
    int old = size;
    size += to - from;
    if (old == 0) {
      common = other.common;
    } else if (!Arrays.equals(other.common, common)) {
      shareAll(segments);
    }
    keepDistinguishable(old, segments);
  }

  /// Keeps only the pairs `from` to `to` (exclusive).
  void keep(int from, int to, byte[][] segments) {
    System.arraycopy(slots, first + 2 * from, slots, first, 2 * (to - from));
    size = to - from;
    keepDistinguishable(0, segments);
  }

  /// Updates the node after a change from `changed` on. Recomputes the prefixes if all of them are
  /// equal.
  private void keepDistinguishable(int changed, byte[][] segments) {
    if (size > 1 && prefix(0) == prefix(size - 1)) {
      shareAll(segments);
    }
    repeat(changed);
  }

  /// Omits as many common bytes as possible from the prefixes.
  private void shareAll(byte[][] segments) {
    var lowest = PairHeap.key(segments, reference(0));
    var highest = PairHeap.key(segments, reference(size - 1));
    share(KeyPrefix.common(lowest, highest), lowest, segments);
  }

  /// Sets the first `length` bytes of `key` as the common bytes.
  private void share(int length, Bytes key, byte[][] segments) {
    if (length != common.length || KeyPrefix.compareStart(common, key) != 0) {
      common = length == 0 ? NONE : key.slice(0, length).toArray();
    }
    for (int i = 0; i < size; i++) {
      slots[first + 2 * i] = KeyPrefix.of(PairHeap.key(segments, reference(i)), length);
    }
    repeat(0);
  }

  /// Updates the repeated prefixes of the groups from the pair at `changed` on.
  private void repeat(int changed) {
    for (int i = changed / GROUP; i < size / GROUP; i++) {
      slots[i] = prefix(i * GROUP + GROUP - 1);
    }
  }

  /// Frees unused capacity.
  void reclaim() {
    resize(size);
  }

  /// Grows to a capacity of at least `most` pairs.
  void makeRoom(int most) {
    if (capacity() < most) {
      resize(most);
    }
  }

  private void resize(int capacity) {
    int start = groups(capacity);
    long[] resized = new long[start + 2 * capacity];
    System.arraycopy(slots, first, resized, start, 2 * size);
    slots = resized;
    first = start;
    repeat(0);
  }

  private int capacity() {
    return (slots.length - first) / 2;
  }

  private static int groups(int capacity) {
    return capacity / GROUP;
  }

  @Override
  long bytes() {
    return OBJECT_BYTES + 8L * slots.length;
  }

  /// Whether the prefix, its repetition and the lengths of the pair at `at` are correct.
  boolean isValid(int at, byte[][] segments) {
    var key = PairHeap.key(segments, reference(at));
    return KeyPrefix.compareStart(common, key) == 0
        && prefix(at) == KeyPrefix.of(key, common.length)
        && keyLength(at) == Math.min(key.length(), LONG)
        && pairBytes(at, segments) == PairHeap.size(segments, reference(at))
        && (at % GROUP < GROUP - 1 || slots[at / GROUP] == prefix(at));
  }
}
