package io.concordkv.storage.engine.hash;

import io.concordkv.storage.engine.memory.PairHeap;

/// A page of the table: references to pairs, with open addressing and linear probing. A slot has a
/// reference and a *tag* of 23 bits of the key's hash. The tag begins behind the `depth` bits that
/// all keys of the page have in common. Its first bits select the slot; the others almost always
/// identify a foreign pair without reading it. 0 is an empty slot.
///
/// So a page grows, splits and closes gaps with the data in its slots; reading the keys would cost
/// a cache miss each. New tags are needed only after splits have used up eight bits.
///
/// A page is never full.
final class SlotPage {
  private static final int MIN_SLOTS = 8;
  private static final int TAG_BITS = Long.SIZE - PairHeap.REFERENCE_BITS - 1;
  private static final long REFERENCE_MASK = (1L << PairHeap.REFERENCE_BITS) - 1;

  /// The number of levels after which new tags are computed. The remaining bits select the slot;
  /// they suffice for pages of up to `HOME_BITS` bits, the maximum of the setting.
  private static final int STEP = 8;

  private static final int HOME_BITS = TAG_BITS - STEP + 1;

  /// Marks a used slot, since 0 is also a valid reference and hash.
  private static final long TAKEN = 1L << 63;

  final long born;
  final int depth;

  /// The slots. The value 0 marks an empty one.
  private long[] slots;

  /// The number of used slots.
  private int size;

  SlotPage(long born, int depth) {
    this(born, depth, new long[MIN_SLOTS], 0);
  }

  /// An empty page for half of the pairs of `page`.
  static SlotPage halfOf(SlotPage page, long born) {
    return new SlotPage(
        born, page.depth + 1, new long[Math.max(MIN_SLOTS, page.capacity() / 2)], 0);
  }

  private SlotPage(long born, int depth, long[] slots, int size) {
    this.born = born;
    this.depth = depth;
    this.slots = slots;
    this.size = size;
  }

  SlotPage copy(long now) {
    return new SlotPage(now, depth, slots.clone(), size);
  }

  int size() {
    return size;
  }

  int capacity() {
    return slots.length;
  }

  /// The first slot to examine for a hash.
  int first(long hash) {
    return home(hash << depth);
  }

  int after(int at) {
    return (at + 1) & (slots.length - 1);
  }

  /// The content of a slot; 0 if it is empty.
  long slot(int at) {
    return slots[at];
  }

  /// The tag for a hash, without a reference.
  long tag(long hash) {
    long bits = (hash << (depth & -STEP)) >>> (Long.SIZE - TAG_BITS);
    return TAKEN | (bits << PairHeap.REFERENCE_BITS);
  }

  static boolean hasTag(long slot, long tag) {
    return (slot & ~REFERENCE_MASK) == tag;
  }

  static long reference(long slot) {
    return slot & REFERENCE_MASK;
  }

  long reference(int at) {
    return reference(slots[at]);
  }

  void set(int at, long hash, long reference) {
    size += slots[at] == 0 ? 1 : 0;
    slots[at] = tag(hash) | reference;
  }

  boolean isCrowded() {
    return size >= slots.length - (slots.length >> 3) - (slots.length >> 4);
  }

  /// Adds a reference that is not in the page.
  void add(long hash, long reference) {
    addSlot(tag(hash) | reference);
  }

  private void addSlot(long slot) {
    int at = homeOf(slot);
    while (slots[at] != 0) {
      at = after(at);
    }
    slots[at] = slot;
    size++;
  }

  /// Empties a slot and moves the pairs that could no longer be found.
  void remove(int at) {
    int hole = at;
    slots[hole] = 0;
    size--;
    for (int next = after(hole); slots[next] != 0; next = after(next)) {
      int home = homeOf(slots[next]);
      boolean stays = hole <= next ? hole < home && home <= next : hole < home || home <= next;
      if (!stays) {
        slots[hole] = slots[next];
        slots[next] = 0;
        hole = next;
      }
    }
  }

  void grow() {
    long[] old = slots;
    slots = new long[2 * old.length];
    size = 0;
    for (long slot : old) {
      if (slot != 0) {
        addSlot(slot);
      }
    }
  }

  /// Distributes the references to two empty pages by the first hash bit behind the common ones.
  void split(SlotPage low, SlotPage high, HashOf hashes) {
    boolean sameTags = (low.depth & -STEP) == (depth & -STEP);
    for (long slot : slots) {
      if (slot != 0) {
        var half = (slot << (1 + depth % STEP)) >= 0 ? low : high;
        half.addSlot(sameTags ? slot : half.tag(hashes.of(reference(slot))) | reference(slot));
        if (half.isCrowded()) {
          half.grow();
        }
      }
    }
  }

  /// Copies all references to `references` from `from` on and returns their number.
  int collect(long[] references, int from) {
    int at = from;
    for (long slot : slots) {
      if (slot != 0) {
        references[at++] = slot & REFERENCE_MASK;
      }
    }
    return at - from;
  }

  long bytes() {
    return 56 + 8L * slots.length;
  }

  /// Returns the hash of a pair's key.
  interface HashOf {
    long of(long reference);
  }

  private int homeOf(long slot) {
    return home(slot << (1 + depth % STEP));
  }

  /// The slot for a number that starts with the hash bits behind the common ones.
  private int home(long bits) {
    long part = bits >>> (Long.SIZE - HOME_BITS);
    return (int) ((part * slots.length) >>> HOME_BITS);
  }
}
