package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.memory.KeyPrefix;
import io.concordkv.storage.engine.run.BloomFilter;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A leaf with the newest version of each key and an eight-byte prefix that usually distinguishes
/// it from the others. The prefixes omit the bytes that all keys have in common. If prefixes are
/// equal, the leaf also has one byte of each key's hash.
///
/// Slots are in insertion order, as in the leaves of the FPTree (Oukid et al., SIGMOD 2016), so a
/// put writes little. The key order is computed on demand: for a walk, or for a split without a
/// suitable prefix. A slot is filled before the count includes it; afterwards only its newest
/// version changes. So a reader that loads the count once sees a consistent state of the leaf.
final class PackedLeaf {
  /// Slot numbers have six bits.
  static final int MAX_KEYS = 64;

  private static final int MIN_SLOTS = 4;
  private static final int OBJECT_BYTES = 48;
  private static final int ARRAY_BYTES = 16;

  /// Up to this number, keys are compared one by one or inserted into a known order. More keys are
  /// searched or sorted.
  private static final int FEW = 8;

  private static final byte[] NO_ORDER = {};

  /// The result of [#middle()] if there is no suitable prefix.
  private static final long NO_MIDDLE = Long.MIN_VALUE;

  private static final VarHandle COUNT;
  private static final VarHandle ORDER;
  private static final VarHandle NEWEST = MethodHandles.arrayElementVarHandle(int[].class);

  static {
    try {
      COUNT = MethodHandles.lookup().findVarHandle(PackedLeaf.class, "count", int.class);
      ORDER = MethodHandles.lookup().findVarHandle(PackedLeaf.class, "order", byte[].class);
    } catch (ReflectiveOperationException impossible) {
      throw new ExceptionInInitializerError(impossible);
    }
  }

  private final Arena arena;
  private final int maxKeys;
  private final byte[] common;
  private final long[] prefixes;
  private final int[] newest;

  /// One byte of each key's hash if some prefixes are equal; otherwise null.
  private final byte @Nullable [] fingerprints;

  /// The number of keys. A reader on another thread sees complete entries up to it.
  private int count;

  /// The slot of the greatest key. Used by the writer only.
  private int greatest;

  /// The slots in key order, up to the number of keys at the last request.
  @SuppressWarnings("UnusedVariable") // it is [#ORDER] that is used
  private byte[] order = NO_ORDER;

  private PackedLeaf(Arena arena, int maxKeys, byte[] common, int slots, boolean someAlike) {
    this.arena = arena;
    this.maxKeys = maxKeys;
    this.common = common;
    prefixes = new long[slots];
    newest = new int[slots];
    fingerprints = someAlike ? new byte[slots] : null;
  }

  /// @param maxKeys the maximum number of keys in this leaf and in leaves made from it
  static PackedLeaf empty(Arena arena, int maxKeys) {
    return new PackedLeaf(arena, maxKeys, new byte[0], MIN_SLOTS, false);
  }

  /// The slot of `key`, which has this `hash`; -1 if it is absent.
  int find(Bytes key, long hash) {
    int size = (int) COUNT.getAcquire(this);
    if (KeyPrefix.compareStart(common, key) != 0) {
      return -1;
    }
    long prefix = KeyPrefix.of(key, common.length);
    int last = -1;
    int alike = 0;
    for (int slot = 0; slot < size; slot++) {
      last = prefixes[slot] == prefix ? slot : last;
      alike += prefixes[slot] == prefix ? 1 : 0;
    }
    if (alike > FEW && fingerprints == null) {
      byte[] slots = order();
      int place = place(slots, key);
      return place < 0 ? -1 : slots[place];
    }
    // Usually no prefix matches, or only that of the key itself.
    while (last >= 0 && !(prefixes[last] == prefix && isOf(last, key, hash))) {
      last--;
    }
    return last;
  }

  private boolean isOf(int slot, Bytes key, long hash) {
    byte[] known = fingerprints;
    return (known == null || known[slot] == fingerprint(hash))
        && arena.compareKey(newest(slot), key) == 0;
  }

  private static byte fingerprint(long hash) {
    return (byte) (hash >>> 24);
  }

  /// The newest version of the key in a slot.
  int newest(int slot) {
    return (int) NEWEST.getAcquire(newest, slot);
  }

  void setNewest(int slot, int version) {
    NEWEST.setRelease(newest, slot, version);
  }

  /// Whether all keys are below `key`.
  boolean isBelow(Bytes key) {
    int side = KeyPrefix.compareStart(common, key);
    if (side != 0 || count == 0) {
      return side >= 0;
    }
    return compare(greatest, key, KeyPrefix.of(key, common.length)) < 0;
  }

  /// Compares the key in a slot with `key`, which has this `prefix`.
  private int compare(int slot, Bytes key, long prefix) {
    return prefixes[slot] == prefix
        ? arena.compareKey(newest(slot), key)
        : Long.compare(prefixes[slot], prefix);
  }

  private int compare(int slot, int other) {
    return prefixes[slot] == prefixes[other]
        ? arena.compareKeys(newest(slot), newest(other))
        : Long.compare(prefixes[slot], prefixes[other]);
  }

  private Bytes key(int slot) {
    return arena.key(newest(slot));
  }

  /// Whether `key` can be added in place. If not, use [#widened] or one of the [#halves].
  boolean takes(Bytes key) {
    return count < newest.length && KeyPrefix.compareStart(common, key) == 0;
  }

  /// Whether the leaf has the maximum number of keys and must be split.
  boolean isFull() {
    return count == maxKeys;
  }

  /// Adds a new key. Returns whether it is the greatest.
  boolean add(Bytes key, long hash, int version) {
    int slot = count;
    long prefix = KeyPrefix.of(key, common.length);
    boolean last = slot == 0 || compare(greatest, key, prefix) < 0;
    greatest = last ? slot : greatest;
    prefixes[slot] = prefix;
    newest[slot] = version;
    if (fingerprints != null) {
      fingerprints[slot] = fingerprint(hash);
    }
    COUNT.setRelease(this, slot + 1);
    return last;
  }

  /// A copy of the leaf that accepts `key`.
  PackedLeaf widened(Bytes key) {
    int slots = Math.min(maxKeys, count < newest.length ? newest.length : 2 * count);
    int shared = count == 0 ? 0 : Math.min(common.length, KeyPrefix.common(key, key(0)));
    return copy(order(), 0, count, shared, slots);
  }

  /// A leaf with `key` only, for further keys above it.
  PackedLeaf behind(Bytes key, long hash, int version) {
    // The following keys will probably have the same common bytes.
    byte[] start = key.slice(0, KeyPrefix.common(key(0), key)).toArray();
    var leaf = new PackedLeaf(arena, maxKeys, start, maxKeys, fingerprints != null);
    leaf.add(key, hash, version);
    return leaf;
  }

  /// The two leaves that replace a full one, most often with about the same number of keys.
  ///
  /// @param separator above all keys of `lower` and not above any key of `upper`
  record Halves(PackedLeaf lower, Bytes separator, PackedLeaf upper) {}

  Halves halves() {
    long middle = middle();
    if (middle == NO_MIDDLE) {
      int cut = cutOfAlike();
      var lower = half(0, cut);
      var upper = half(cut, count);
      return new Halves(lower, lower.separator(upper), upper);
    }
    boolean someAlike = rank(middle + 1) - rank(middle) > 1;
    var lower = new PackedLeaf(arena, maxKeys, common, maxKeys, someAlike);
    var upper = new PackedLeaf(arena, maxKeys, common, maxKeys, someAlike);
    int below = 0;
    for (int slot = 0; slot < count; slot++) {
      // Written to both halves and counted in one, which avoids a mispredicted branch.
      long prefix = prefixes[slot];
      int version = newest[slot];
      lower.prefixes[below] = prefix;
      lower.newest[below] = version;
      upper.prefixes[slot - below] = prefix;
      upper.newest[slot - below] = version;
      below += prefix < middle ? 1 : 0;
    }
    lower.filled(below);
    upper.filled(count - below);
    var separator = KeyPrefix.between(common, lower.prefixes[lower.greatest], middle);
    return new Halves(lower, separator, upper);
  }

  /// The size of the lower part of a leaf with many equal prefixes. Other keys behind those get a
  /// leaf of their own, so a table that grows at its end gets distinct prefixes and plain appends.
  private int cutOfAlike() {
    int end = rank(prefixes[order()[count / 2]] + 1);
    return end > count / 2 && end < count ? end : count / 2;
  }

  /// Completes a leaf whose first `size` slots are filled.
  private void filled(int size) {
    count = size;
    for (int slot = 1; slot < size; slot++) {
      greatest = compare(greatest, slot) < 0 ? slot : greatest;
    }
    for (int slot = 0; fingerprints != null && slot < size; slot++) {
      fingerprints[slot] = fingerprint(BloomFilter.hash(key(slot)));
    }
  }

  /// A prefix with about half of the keys below it; [#NO_MIDDLE] if the prefixes distinguish too
  /// few keys.
  private long middle() {
    for (int slot = 0; slot < count; slot++) {
      int below = rank(prefixes[slot]);
      if (8 * below >= 3 * count && 8 * below <= 5 * count) {
        return prefixes[slot];
      }
    }
    return NO_MIDDLE;
  }

  /// The number of prefixes below `prefix`. The loop without branches is faster than a binary
  /// search with mispredicted ones.
  private int rank(long prefix) {
    int below = 0;
    for (int slot = 0; slot < count; slot++) {
      below += prefixes[slot] < prefix ? 1 : 0;
    }
    return below;
  }

  /// A leaf with a part of the keys and new prefixes that distinguish more of them.
  private PackedLeaf half(int from, int to) {
    byte[] slots = order();
    int shared = KeyPrefix.common(key(slots[from]), key(slots[to - 1]));
    return copy(slots, from, to, shared, maxKeys);
  }

  private PackedLeaf copy(byte[] which, int from, int to, int shared, int slots) {
    boolean alike = shared == common.length;
    byte[] start = alike ? common : key(which[from]).slice(0, shared).toArray();
    var copy = new PackedLeaf(arena, maxKeys, start, slots, fingerprints != null);
    for (int at = 0; at < to - from; at++) {
      int slot = which[from + at];
      copy.newest[at] = newest[slot];
      copy.prefixes[at] = alike ? prefixes[slot] : KeyPrefix.of(key(slot), shared);
    }
    copy.filled(to - from);
    return copy;
  }

  /// The shortest key above the last key of this leaf and not above the first key of `next`.
  Bytes separator(PackedLeaf next) {
    int least = 0;
    for (int slot = 1; slot < next.count; slot++) {
      least = next.compare(slot, least) < 0 ? slot : least;
    }
    var first = next.key(least);
    int shared = KeyPrefix.common(key(greatest), first);
    return Bytes.wrap(first.slice(0, shared + 1).toArray());
  }

  /// The current slots in key order.
  byte[] order() {
    byte[] known = (byte[]) ORDER.getAcquire(this);
    int size = (int) COUNT.getAcquire(this);
    if (known.length >= size) {
      return known;
    }
    byte[] slots = size - known.length > FEW ? sorted(size) : longer(known, size);
    ORDER.setRelease(this, slots);
    return slots;
  }

  private byte[] longer(byte[] known, int size) {
    byte[] slots = Arrays.copyOf(known, size);
    for (int slot = known.length; slot < size; slot++) {
      int place = ~place(slots, slot, key(slot));
      System.arraycopy(slots, place, slots, place + 1, slot - place);
      slots[place] = (byte) slot;
    }
    return slots;
  }

  /// Sorts by prefixes whose lowest bits are replaced by the slot number, then corrects the few
  /// remaining errors.
  private byte[] sorted(int size) {
    var nearly = new long[size];
    for (int slot = 0; slot < size; slot++) {
      nearly[slot] = (prefixes[slot] & -MAX_KEYS) | slot;
    }
    Arrays.sort(nearly);
    var slots = new byte[size];
    for (int place = 0; place < size; place++) {
      byte slot = (byte) (nearly[place] & (MAX_KEYS - 1));
      int at = place;
      for (; at > 0 && compare(slot, slots[at - 1]) < 0; at--) {
        slots[at] = slots[at - 1];
      }
      slots[at] = slot;
    }
    return slots;
  }

  /// The index of `key` in the order `slots`, or the complement of its insertion point.
  int place(byte[] slots, Bytes key) {
    return place(slots, slots.length, key);
  }

  private int place(byte[] slots, int size, Bytes key) {
    int side = KeyPrefix.compareStart(common, key);
    if (side != 0) {
      return side < 0 ? ~0 : ~size;
    }
    long prefix = KeyPrefix.of(key, common.length);
    int low = 0;
    int high = size;
    while (low < high) {
      int middle = (low + high) >>> 1;
      int compared = compare(slots[middle], key, prefix);
      if (compared == 0) {
        return middle;
      } else if (compared < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return ~low;
  }

  long bytes() {
    return OBJECT_BYTES
        + 3L * ARRAY_BYTES
        + 13L * newest.length
        + (fingerprints == null ? 0 : ARRAY_BYTES + fingerprints.length);
  }
}
