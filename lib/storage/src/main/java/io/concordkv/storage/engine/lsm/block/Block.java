package io.concordkv.storage.engine.lsm.block;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.memory.KeyPrefix;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A block in memory, checked and decompressed. Slices keep it alive. Immutable, except for a flag
/// of the cache.
///
/// [BlockParser] checks the structure once, when the block is loaded, since a checksum only proves
/// that the bytes are those once written. So reads need no bounds checks for entries. The order of
/// keys is not checked.
///
/// Each entry has a signature in memory: the next bytes of its key after the prefix common to all
/// keys, and its position ([#signs]). A search compares these, which share a few cache lines, then
/// reads one entry.
public final class Block {
  /// A flag in the value code: the entry has a reference instead of a value.
  static final int REFERENCE = 1 << 30;

  /// Every sixteenth key of a data block is stored completely.
  public static final int RESTART_INTERVAL = 16;

  /// The memory of a block besides its bytes and signatures.
  private static final int OVERHEAD_BYTES = 128;

  private static final long[] NO_SIGNS = new long[0];

  public final byte[] data;

  /// The signature of each entry: the [KeyPrefix] of its key after the common prefix. The low bits
  /// hold the position of the entry instead.
  private final long[] signs;

  /// The mask of the position in a signature.
  private final long places;

  /// The length of the prefix common to all keys.
  private final int common;

  /// The position of the first key.
  private final int firstKey;

  /// For an index block: links to cached blocks.
  private final @Nullable BlockLinks links;

  /// Whether the block was read since the last visit of the cache's clock hand.
  private volatile boolean used;

  Block(
      byte[] data,
      long[] signs,
      long places,
      int common,
      int firstKey,
      @Nullable BlockLinks links) {
    this.data = data;
    this.signs = signs;
    this.places = places;
    this.common = common;
    this.firstKey = firstKey;
    this.links = links;
  }

  /// A block of entries; null if `data` has another structure.
  public static @Nullable Block ofEntries(byte[] data) {
    var block = new BlockParser(data, RESTART_INTERVAL).block();
    return block != null && block.count() > 0 ? block : null;
  }

  /// An index block that refers to positions between `from` and `to`; null if `data` has another
  /// structure. It is empty if a table has only range tombstones.
  public static @Nullable Block ofIndex(byte[] data, long from, long to) {
    var check = new BlockParser(data, 1);
    var block = check.block();
    return block != null && check.hasHandles(block, from, to) ? block : null;
  }

  /// A block without entries.
  public static Block ofBytes(byte[] data) {
    return new Block(data, NO_SIGNS, 0, 0, 0, null);
  }

  public void use() {
    if (!used) {
      used = true;
    }
  }

  boolean isUsed() {
    return used;
  }

  void forgetUse() {
    used = false;
  }

  int charge() {
    int forEntry = links == null ? Long.BYTES : Long.BYTES + Integer.BYTES;
    return data.length + forEntry * signs.length + OVERHEAD_BYTES;
  }

  /// Only for an index block.
  public BlockLinks links() {
    return Objects.requireNonNull(links);
  }

  /// The number of entries.
  public int count() {
    return signs.length;
  }

  /// The position of entry `i`.
  int place(int i) {
    return (int) (signs[i] & places);
  }

  /// The value or reference of `key`; null if the key is absent.
  public @Nullable EntryValue find(Bytes key) {
    int found = search(key);
    return found < 0 ? null : stored(found);
  }

  /// The index of the first entry at or above `key`; [#count()] if there is none.
  public int ceiling(Bytes key) {
    int found = search(key);
    return found < 0 ? -found - 1 : found;
  }

  /// The index of `key`, or `-(i + 1)` if it is absent and belongs at `i`.
  int search(Bytes key) {
    byte[] array = key.sharedArray();
    int from = key.sharedOffset();
    int length = key.length();
    int start = Math.min(common, length);
    int order =
        Arrays.compareUnsigned(array, from, from + start, data, firstKey, firstKey + common);
    if (order != 0) {
      return order < 0 ? -1 : -signs.length - 1;
    }
    long sign = KeyPrefix.of(array, from + common, length - common) & ~places;
    int at = KeyPrefix.below(signs, signs.length, sign);
    return at < signs.length && (signs[at] & ~places) == sign
        ? searchFrom(narrow(at, key), array, from, length)
        : -at - 1;
  }

  /// Keys with long common prefixes have equal signatures. This bisects a long run of them, and
  /// returns `first` or a later entry with a whole key that is not above `key`.
  private int narrow(int first, Bytes key) {
    int low = first;
    int high = signs.length;
    int shortRun = 2 * RESTART_INTERVAL;
    while (high - low > shortRun && ((signs[low] ^ signs[low + shortRun]) & ~places) == 0) {
      int middle = (low + high) >>> 1;
      while (middle > low && value(varint(place(middle))) > 0) {
        middle--;
      }
      if (middle > low && key(middle).compareTo(key) <= 0) {
        low = middle;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /// [Searches][#search] from the entry `first` on: the first with the signature of the key, while
  /// earlier ones are lower. So the key shares with the previous entry exactly what entry `first`
  /// shares with it. It may also begin at a whole key that is not above the wanted one.
  private int searchFrom(int first, byte[] array, int from, int length) {
    int matched = Math.min(value(varint(place(first))), length);
    for (int at = first; at < signs.length; at++) {
      long read = varint(place(at));
      int shared = value(read);
      read = varint(position(read));
      int unshared = value(read);
      int suffix = position(varint(position(read)));
      if (shared == 0) {
        matched = 0;
      }
      if (shared < matched) {
        return -at - 1;
      }
      if (shared > matched) {
        continue;
      }
      int compared = Math.min(unshared, length - matched);
      int rest = from + matched;
      int differs = Arrays.mismatch(data, suffix, suffix + compared, array, rest, rest + compared);
      if (differs >= 0) {
        if ((data[suffix + differs] & 0xFF) > (array[rest + differs] & 0xFF)) {
          return -at - 1;
        }
        matched += differs;
      } else if (matched + unshared >= length) {
        return matched + unshared == length ? at : -at - 1;
      } else {
        matched += unshared;
      }
    }
    return -signs.length - 1;
  }

  /// The value or reference of entry `i`.
  EntryValue stored(int i) {
    long read = varint(varintEnd(place(i)));
    int unshared = value(read);
    read = varint(position(read));
    return stored(value(read), position(read) + unshared);
  }

  /// The value or reference at `position` with this value code.
  EntryValue stored(int code, int position) {
    var bytes = code == 0 ? null : Bytes.wrap(data, position, valueLength(code));
    return new EntryValue(bytes, code >= REFERENCE);
  }

  static int valueLength(int code) {
    return Math.max(0, (code & ~REFERENCE) - 1);
  }

  /// The key of entry `i`.
  public Bytes key(int i) {
    long read = varint(place(i));
    int shared = value(read);
    read = varint(position(read));
    int unshared = value(read);
    int suffix = varintEnd(position(read));
    if (shared == 0) {
      return Bytes.wrap(data, suffix, unshared);
    }
    var key = new byte[shared + unshared];
    System.arraycopy(data, suffix, key, shared, unshared);
    int missing = shared;
    // Bytes beyond the signature are in earlier entries.
    for (int before = i - 1; missing > common + signBytes(); before--) {
      missing = copyBehind(before, key, missing);
    }
    for (int at = common; at < missing; at++) {
      key[at] = (byte) ((signs[i] ^ Long.MIN_VALUE) >>> (56 - 8 * (at - common)));
    }
    System.arraycopy(data, firstKey, key, 0, Math.min(common, missing));
    return Bytes.wrap(key);
  }

  /// Copies the part of the first `missing` key bytes that entry `i` stores. Returns the number of
  /// bytes still missing.
  private int copyBehind(int i, byte[] key, int missing) {
    long read = varint(place(i));
    int shared = value(read);
    if (shared >= missing) {
      return missing;
    }
    int suffix = varintEnd(varintEnd(position(read)));
    System.arraycopy(data, suffix, key, shared, missing - shared);
    return shared;
  }

  /// The number of complete key bytes in a signature.
  private int signBytes() {
    return Long.numberOfLeadingZeros(places) >>> 3;
  }

  /// For an index block: the location of the block of entry `i`.
  public BlockHandle handle(int i) {
    int position = handleAt(i);
    long offset = longVarint(position);
    return new BlockHandle(offset, value(varint(varintEnd(position))));
  }

  /// For an index block: the position of that location.
  int handleAt(int i) {
    long read = varint(varintEnd(place(i)));
    return varintEnd(position(read)) + value(read);
  }

  /// Reads a number of at most 31 bits. Returns it with the position after it, packed into a long.
  long varint(int position) {
    return varint(data, position);
  }

  static long varint(byte[] data, int position) {
    int at = position;
    int number = data[at++];
    if (number < 0) {
      number &= 0x7F;
      for (int shift = 7; shift < 35; shift += 7) {
        byte next = data[at++];
        number |= (next & 0x7F) << shift;
        if (next >= 0) {
          break;
        }
      }
    }
    return ((long) number << 32) | at;
  }

  static int value(long read) {
    return (int) (read >>> 32);
  }

  static int position(long read) {
    return (int) read;
  }

  private int varintEnd(int position) {
    int at = position;
    while (data[at] < 0) {
      at++;
    }
    return at + 1;
  }

  private long longVarint(int position) {
    int at = position;
    long number = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = data[at++];
      number |= (long) (next & 0x7F) << shift;
      if (next >= 0) {
        return number;
      }
    }
  }
}
