package io.concordkv.storage.engine.lsm.block;

import io.concordkv.storage.engine.memory.KeyPrefix;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Checks the structure of a block, entry by entry, and computes the signatures for searches.
final class BlockParser {
  private static final int MOST_VARINT_BYTES = 5;

  /// Each entry has three numbers.
  private static final int LEAST_ENTRY_BYTES = 3;

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

  private final byte[] data;

  /// The number of entries between restart points.
  private final int interval;

  /// The number of entries with a complete key.
  private int restartCount;

  /// The offset of their list, which is the end of the entries.
  private int restartsAt;

  /// The position of each entry, later the signatures of [Block].
  private long[] entries = new long[0];

  /// The number of entries so far.
  private int count;

  /// The length of the previous key; 0 at a restart point.
  private int key;

  /// The length of the prefix common to all keys so far.
  private int common;

  /// The offset of the first key.
  private int firstKey;

  BlockParser(byte[] data, int interval) {
    this.data = data;
    this.interval = interval;
  }

  /// The block; null if the structure is invalid.
  @Nullable Block block() {
    if (data.length < 4) {
      return null;
    }
    restartCount = (int) INT.get(data, data.length - 4);
    if (restartCount < 0 || restartCount > (data.length - 4) / 4) {
      return null;
    }
    restartsAt = data.length - 4 - 4 * restartCount;
    long most = Math.min((long) restartCount * interval, restartsAt / LEAST_ENTRY_BYTES);
    entries = new long[(int) most];
    if (!isWhole()) {
      return null;
    }
    long places = (Long.highestOneBit(restartsAt) << 1) - 1;
    sign(places);
    long[] signs = count == entries.length ? entries : Arrays.copyOf(entries, count);
    return new Block(
        data, signs, places, common, firstKey, interval == 1 ? new BlockLinks(count) : null);
  }

  /// Whether the intervals follow one another, each begins with a complete key, and all entries end
  /// within their interval.
  private boolean isWhole() {
    int position = 0;
    for (int restart = 0; restart < restartCount; restart++) {
      int end = restart + 1 < restartCount ? start(restart + 1) : restartsAt;
      if (start(restart) != position || end <= position || end > restartsAt) {
        return false;
      }
      key = 0;
      for (int i = 0; position < end; i++) {
        position = i < interval ? entryEnd(position, end, i == 0) : -1;
        if (position < 0) {
          return false;
        }
      }
    }
    return position == restartsAt;
  }

  private int start(int restart) {
    return (int) INT.get(data, restartsAt + 4 * restart);
  }

  /// The end of the entry at `position`; -1 if it is invalid or exceeds `end`.
  private int entryEnd(int position, int end, boolean first) {
    // At least eight bytes follow the entries, so these reads are within bounds.
    int shared = data[position];
    int unshared = data[position + 1];
    int code = data[position + 2];
    int suffix = position + 3;
    if ((shared | unshared | code) < 0) {
      // A number has several bytes.
      int behindShared = numberEnd(position, end);
      int behindUnshared = numberEnd(behindShared, end);
      suffix = numberEnd(behindUnshared, end);
      if (suffix < 0) {
        return -1;
      }
      shared = number(position);
      unshared = number(behindShared);
      code = number(behindUnshared);
    }
    int size = Block.valueLength(code);
    if (shared > key || unshared > end - suffix || size > end - suffix - unshared) {
      return -1;
    }
    common = first ? commonWithFirst(suffix, unshared) : Math.min(common, shared);
    entries[count++] = position;
    key = shared + unshared;
    return suffix + unshared + size;
  }

  /// The common prefix length after the complete key at `at`.
  private int commonWithFirst(int at, int length) {
    if (count == 0) {
      firstKey = at;
      return length;
    }
    int most = Math.min(common, length);
    int differs = Arrays.mismatch(data, firstKey, firstKey + most, data, at, at + most);
    return differs < 0 ? most : differs;
  }

  private int number(int position) {
    return Block.value(Block.varint(data, position));
  }

  /// The end of the number at `position`; -1 if it is invalid for [Block#varint], exceeds `end`, or
  /// `position` is -1.
  private int numberEnd(int position, int end) {
    if (position < 0) {
      return -1;
    }
    int last = Math.min(end, position + MOST_VARINT_BYTES) - 1;
    for (int at = position; at <= last; at++) {
      if (data[at] >= 0) {
        boolean fits = at - position < MOST_VARINT_BYTES - 1 || data[at] < 8;
        return fits ? at + 1 : -1;
      }
    }
    return -1;
  }

  /// Replaces positions by signatures.
  private void sign(long places) {
    long prefix = 0;
    for (int i = 0; i < count; i++) {
      int position = (int) entries[i];
      int shared = data[position];
      int unshared = data[position + 1];
      int suffix = position + 3;
      if ((shared | unshared | data[position + 2]) < 0) {
        long read = Block.varint(data, position);
        shared = Block.value(read);
        read = Block.varint(data, Block.position(read));
        unshared = Block.value(read);
        suffix = Block.position(Block.varint(data, Block.position(read)));
      }
      // The number of signature bytes that equal those of the previous key.
      int kept = Math.max(0, shared - common);
      if (kept < Long.BYTES) {
        int skipped = Math.max(0, common - shared);
        long rest = KeyPrefix.of(data, suffix + skipped, unshared - skipped) ^ Long.MIN_VALUE;
        prefix = kept == 0 ? rest : (prefix & (-1L << (64 - 8 * kept))) | (rest >>> (8 * kept));
      }
      entries[i] = ((prefix ^ Long.MIN_VALUE) & ~places) | position;
    }
  }

  /// Whether each index entry refers to a block between `from` and `to`.
  boolean hasHandles(Block index, long from, long to) {
    for (int i = 0; i < count; i++) {
      int end = i + 1 < count ? index.place(i + 1) : restartsAt;
      int behindOffset = longEnd(index.handleAt(i), end);
      if (behindOffset < 0 || numberEnd(behindOffset, end) != end) {
        return false;
      }
      var handle = index.handle(i);
      if (handle.offset() < from || handle.offset() > to - handle.length()) {
        return false;
      }
    }
    return true;
  }

  private int longEnd(int position, int end) {
    for (int at = position; at < Math.min(end, position + 9); at++) {
      if (data[at] >= 0) {
        return at + 1;
      }
    }
    return -1;
  }
}
