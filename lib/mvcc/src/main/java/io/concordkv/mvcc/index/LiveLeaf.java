package io.concordkv.mvcc.index;

import io.concordkv.base.Bytes;
import org.jspecify.annotations.Nullable;

/// A leaf page: an array of keys and an array with five longs for each key, which hold six numbers.
final class LiveLeaf extends LivePage {
  private static final int NUMBERS = 5;

  private final long[] numbers;

  /// The size of this page's keys.
  private long keyBytes;

  /// The size of their values.
  private long valueBytes;

  /// @param capacity the maximum number of keys
  LiveLeaf(long epoch, int capacity) {
    super(epoch, capacity);
    numbers = new long[capacity * NUMBERS];
  }

  /// Creates a writable copy.
  private LiveLeaf(long epoch, LiveLeaf of) {
    super(epoch, of);
    numbers = of.numbers.clone();
    keyBytes = of.keyBytes;
    valueBytes = of.valueBytes;
  }

  @Override
  int firstSearched() {
    return 0;
  }

  /// Whether [#find] would return `slot`. False for the insertion points at both ends, since they
  /// may belong to another leaf.
  boolean isPlaceOf(Bytes key, int slot) {
    if (slot >= 0) {
      return compare(keys[slot], key) == 0;
    }
    int next = -1 - slot;
    return next > 0
        && next < size
        && compare(keys[next - 1], key) < 0
        && compare(keys[next], key) > 0;
  }

  LiveEntry entry(int slot) {
    int at = slot * NUMBERS;
    return new LiveEntry(
        Bytes.wrap(keys[slot]),
        numbers[at],
        numbers[at + 1],
        (int) numbers[at + 2],
        numbers[at + 3],
        numbers[at + 4],
        valueBytes(slot));
  }

  /// The length shares a long with the number of the change within its revision.
  private int valueBytes(int slot) {
    return (int) (numbers[slot * NUMBERS + 2] >>> Integer.SIZE);
  }

  byte[] key(int slot) {
    return keys[slot];
  }

  @Override
  LivePage owned(long epoch) {
    return this.epoch == epoch ? this : new LiveLeaf(epoch, this);
  }

  @Override
  @Nullable LivePage put(LiveEntry entry, int[] path, int depth, long epoch) {
    int slot = path[depth];
    if (slot >= 0) {
      valueBytes -= valueBytes(slot);
      set(slot, entry);
      return null;
    }
    slot = -1 - slot;
    if (size < keys.length) {
      insert(slot, entry);
      return null;
    }
    // Ascending inserts fill their pages: if the new key is the last, no key moves.
    int keep = slot == size ? size : size / 2;
    var right = new LiveLeaf(epoch, keys.length);
    right.size = size - keep;
    System.arraycopy(keys, keep, right.keys, 0, right.size);
    System.arraycopy(numbers, keep * NUMBERS, right.numbers, 0, right.size * NUMBERS);
    removeKeys(keep, size);
    computePrefixes();
    right.computePrefixes();
    right.weigh();
    keyBytes -= right.keyBytes;
    valueBytes -= right.valueBytes;
    if (slot <= keep && keep < keys.length) {
      insert(slot, entry);
    } else {
      right.insert(slot - keep, entry);
    }
    return right;
  }

  @Override
  void remove(Bytes key, long epoch) {
    int slot = find(key);
    keyBytes -= keys[slot].length;
    valueBytes -= valueBytes(slot);
    removeKeys(slot, slot + 1);
    System.arraycopy(
        numbers, (slot + 1) * NUMBERS, numbers, slot * NUMBERS, (size - slot) * NUMBERS);
  }

  @Override
  void removeRange(Bytes from, @Nullable Bytes to, long epoch) {
    int first = insertionPoint(from);
    int end = to == null ? size : insertionPoint(to);
    for (int slot = first; slot < end; slot++) {
      keyBytes -= keys[slot].length;
      valueBytes -= valueBytes(slot);
    }
    System.arraycopy(numbers, end * NUMBERS, numbers, first * NUMBERS, (size - end) * NUMBERS);
    removeKeys(first, end);
  }

  private int insertionPoint(Bytes key) {
    int slot = find(key);
    return slot < 0 ? -1 - slot : slot;
  }

  @Override
  void absorb(LivePage right, byte[] bound) {
    var leaf = (LiveLeaf) right;
    System.arraycopy(leaf.keys, 0, keys, size, leaf.size);
    System.arraycopy(leaf.numbers, 0, numbers, size * NUMBERS, leaf.size * NUMBERS);
    size += leaf.size;
    computePrefixes();
    keyBytes += leaf.keyBytes;
    valueBytes += leaf.valueBytes;
  }

  private void weigh() {
    for (int slot = 0; slot < size; slot++) {
      keyBytes += keys[slot].length;
      valueBytes += valueBytes(slot);
    }
  }

  /// The extent of the first `slots` keys.
  PairsSize first(int slots) {
    long keyTotal = 0;
    long valueTotal = 0;
    for (int slot = 0; slot < slots; slot++) {
      keyTotal += keys[slot].length;
      valueTotal += valueBytes(slot);
    }
    return new PairsSize(slots, keyTotal, valueTotal);
  }

  @Override
  long count() {
    return size;
  }

  @Override
  long keyBytes() {
    return keyBytes;
  }

  @Override
  long valueBytes() {
    return valueBytes;
  }

  private void insert(int slot, LiveEntry entry) {
    System.arraycopy(
        numbers, slot * NUMBERS, numbers, (slot + 1) * NUMBERS, (size - slot) * NUMBERS);
    // A copy, so that the key does not retain the buffer of its request.
    insertKey(slot, entry.key().toArray());
    keyBytes += keys[slot].length;
    set(slot, entry);
  }

  private void set(int slot, LiveEntry entry) {
    int at = slot * NUMBERS;
    numbers[at] = entry.createRevision();
    numbers[at + 1] = entry.main();
    numbers[at + 2] = (long) entry.valueBytes() << Integer.SIZE | entry.sub();
    valueBytes += entry.valueBytes();
    numbers[at + 3] = entry.version();
    numbers[at + 4] = entry.lease();
  }
}
