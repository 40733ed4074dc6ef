package io.concordkv.storage.engine.memory;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import java.util.Arrays;
import java.util.BitSet;

/// Storage for pairs, packed in segments. A content keeps references to them in its own order.
/// Pairs are immutable. A segment with much garbage is emptied by moving its live pairs, as in a
/// log-structured file system (Rosenblum and Ousterhout, 1992).
///
/// A reference has 40 bits: the number of a segment and an offset in it.
public final class PairHeap {
  /// The number of bits in a reference.
  public static final int REFERENCE_BITS = 40;

  /// The number of bits in a [#shortSize].
  public static final int SIZE_BITS = 16;

  private static final int OFFSET_BITS = 18;
  private static final int MIN_SEGMENT_BYTES = 1 << 10;
  private static final int MAX_SEGMENT_BYTES = 1 << OFFSET_BITS;
  private static final int MAX_SEGMENTS = 1 << (REFERENCE_BITS - OFFSET_BITS);
  private static final int OBJECT_BYTES = 16;

  /// The bytes of a segment to clean for each dropped byte. At least two fifths of them are
  /// garbage, so cleaning frees more than new garbage adds.
  private static final int PACE = 4;

  /// Segments are divided into parts of this size. At most one pair of this size or more begins in
  /// each part, so one bit for each part marks dropped pairs.
  private static final int PART = 16;

  /// Moves a live pair by adding it again. Small pairs have no bit that marks them as dropped, so
  /// the mover must ignore a pair whose key has another reference.
  public interface Mover {
    void move(long reference, Bytes key, Bytes value);
  }

  private final RetiredMemory emptied;

  /// The segments, by their numbers.
  private byte[][] segments = new byte[16][];

  /// For each segment: the written bytes and the live part of them.
  private int[] used = new int[16];

  /// The bytes in each segment that the content still refers to.
  private int[] live = new int[16];

  /// For each segment the dropped pairs; null if there are none.
  private BitSet[] dead = new BitSet[16];

  /// A stack of segment numbers that can be used again.
  private int[] free = new int[16];

  /// The height of that stack.
  private int freed;

  /// The lowest segment number that has never been used.
  private int count;

  /// The segment that takes new key-value pairs, or -1 if there is none.
  private int current = -1;

  /// The memory of all segments.
  private long bytes;

  /// The written bytes in the segments that are not retired.
  private long usedBytes;

  /// The part of them that the content still refers to.
  private long liveBytes;

  /// The bytes dropped since the last [#tidy].
  private long dropped;

  /// The segment that is being emptied and the progress in it; -1 if there is none.
  private int victim = -1;

  /// The offset up to which the segment that is being emptied has been moved.
  private int victimAt;

  public PairHeap(Epochs epochs) {
    emptied = new RetiredMemory(epochs);
  }

  /// The current segments, for reading the pairs written so far.
  public byte[][] segments() {
    return segments;
  }

  public long add(Bytes key, Bytes value) {
    int size = PackedPair.size(key.length(), value.length());
    if (current < 0 || segments[current].length - used[current] < size) {
      if (size > MAX_SEGMENT_BYTES / 4) {
        // A large pair gets a segment of its own.
        return write(newSegment(size), size, key, value);
      }
      if (current >= 0 && live[current] == 0) {
        retire(current);
      }
      long wanted = Math.clamp(liveBytes >> 3, MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES);
      current = newSegment((int) Math.max(wanted, size));
    }
    return write(current, size, key, value);
  }

  /// Drops the pair at `reference`.
  public void drop(long reference) {
    drop(reference, size(segments, reference));
  }

  /// Drops the pair at `reference`, which has `size` bytes.
  public void drop(long reference, int size) {
    int segment = (int) (reference >>> OFFSET_BITS);
    live[segment] -= size;
    liveBytes -= size;
    dropped += size;
    if (live[segment] == 0 && segment != current) {
      retire(segment);
    } else {
      markDropped(segment, offset(reference), size);
    }
  }

  private void markDropped(int segment, int at, int size) {
    if (size < PART) {
      return;
    }
    if (dead[segment] == null) {
      dead[segment] = new BitSet(segments[segment].length / PART + 1);
      bytes += bytes(dead[segment]);
    }
    dead[segment].set(at / PART);
  }

  private boolean counts(int segment, int at, int size) {
    return size < PART || dead[segment] == null || !dead[segment].get(at / PART);
  }

  private static long bytes(BitSet bits) {
    return 3L * OBJECT_BYTES + bits.size() / Byte.SIZE;
  }

  /// The size of the pair at `reference`.
  public static int size(byte[][] segments, long reference) {
    return PackedPair.size(segments[(int) (reference >>> OFFSET_BITS)], offset(reference));
  }

  /// The size of a pair, or 0 if it needs more than [#SIZE_BITS]. Stored beside a reference, so
  /// that a pair can be dropped without reading it.
  public static long shortSize(Bytes key, Bytes value) {
    long size = PackedPair.size(key.length(), value.length());
    return size >>> SIZE_BITS == 0 ? size : 0;
  }

  /// The size of the pair at `reference` with this [#shortSize].
  public static int size(byte[][] segments, long reference, int shortSize) {
    return shortSize == 0 ? size(segments, reference) : shortSize;
  }

  public static Bytes key(byte[][] segments, long reference) {
    return PackedPair.key(segments[(int) (reference >>> OFFSET_BITS)], offset(reference));
  }

  public static Bytes value(byte[][] segments, long reference) {
    return PackedPair.value(segments[(int) (reference >>> OFFSET_BITS)], offset(reference));
  }

  /// The first byte of the pair. Used to load it into the processor cache.
  public static int firstByte(byte[][] segments, long reference) {
    return segments[(int) (reference >>> OFFSET_BITS)][offset(reference)];
  }

  /// Compares the key at `reference` with `key`.
  public static int compareKey(byte[][] segments, long reference, Bytes key) {
    return PackedPair.compareKey(
        segments[(int) (reference >>> OFFSET_BITS)], offset(reference), key);
  }

  public static boolean hasKey(byte[][] segments, long reference, Bytes key) {
    return PackedPair.hasKey(segments[(int) (reference >>> OFFSET_BITS)], offset(reference), key);
  }

  /// Empties the segments with the most garbage while more than two fifths of all bytes are
  /// garbage. Does an amount of work proportional to the dropped bytes.
  public void tidy(Mover mover) {
    long left = PACE * dropped;
    while (left > 0 && (victim >= 0 || hasMuchGarbage())) {
      if (victim < 0) {
        victim = worst();
        victimAt = 0;
      }
      left -= victim < 0 ? left : empty(victim, victimAt, left, mover);
    }
    dropped = 0;
  }

  private boolean hasMuchGarbage() {
    return usedBytes - liveBytes > usedBytes / 5 * 2 + MIN_SEGMENT_BYTES;
  }

  /// Empties all segments with garbage.
  public void reclaim(Mover mover) {
    current = -1;
    victim = -1;
    int last = count;
    for (int i = 0; i < last; i++) {
      if (segments[i] != null && live[i] > 0 && live[i] < segments[i].length) {
        empty(i, 0, Long.MAX_VALUE, mover);
      }
    }
    for (int i = 0; i < last; i++) {
      if (segments[i] != null && live[i] == 0 && used[i] > 0 && i != current) {
        retire(i);
      }
    }
    collect();
  }

  /// The memory size, including segments that only open epochs need.
  public long bytes() {
    return bytes + 16L * segments.length;
  }

  private long write(int segment, int size, Bytes key, Bytes value) {
    int at = used[segment];
    PackedPair.write(segments[segment], at, key, value);
    used[segment] += size;
    live[segment] += size;
    usedBytes += size;
    liveBytes += size;
    return (long) segment << OFFSET_BITS | at;
  }

  private int newSegment(int size) {
    collect();
    int segment = freed > 0 ? free[--freed] : count++;
    Check.that(segment < MAX_SEGMENTS, "segment %d is one of %d", segment, MAX_SEGMENTS);
    if (segment == segments.length) {
      // Readers of earlier epochs keep the old array.
      segments = Arrays.copyOf(segments, 2 * segment);
      used = Arrays.copyOf(used, 2 * segment);
      live = Arrays.copyOf(live, 2 * segment);
      dead = Arrays.copyOf(dead, 2 * segment);
      free = Arrays.copyOf(free, 2 * segment);
    }
    segments[segment] = new byte[size];
    bytes += size + OBJECT_BYTES;
    return segment;
  }

  private int worst() {
    int worst = -1;
    int most = 0;
    for (int i = 0; i < count; i++) {
      int garbage = used[i] - live[i];
      if (garbage > most && i != current) {
        most = garbage;
        worst = i;
      }
    }
    return worst;
  }

  /// Moves live pairs from `from` on, until about `most` bytes are processed. Returns the number of
  /// processed bytes.
  private int empty(int segment, int from, long most, Mover mover) {
    var array = segments[segment];
    int at = from;
    // The segment is retired with its last live pair.
    while (live[segment] > 0 && at - from < most) {
      int size = PackedPair.size(array, at);
      if (counts(segment, at, size)) {
        long reference = (long) segment << OFFSET_BITS | at;
        mover.move(reference, PackedPair.key(array, at), PackedPair.value(array, at));
      }
      at += size;
    }
    victimAt = at;
    return at - from;
  }

  /// Retires a segment without live pairs. Open epochs may still read it.
  private void retire(int segment) {
    usedBytes -= used[segment];
    used[segment] = 0;
    if (dead[segment] != null) {
      bytes -= bytes(dead[segment]);
      dead[segment] = null;
    }
    victim = segment == victim ? -1 : victim;
    emptied.add(segment, segments[segment].length);
  }

  private void collect() {
    for (long item = emptied.poll(); item >= 0; item = emptied.poll()) {
      int segment = (int) item;
      bytes -= segments[segment].length + OBJECT_BYTES;
      segments[segment] = null;
      free[freed++] = segment;
    }
  }

  private static int offset(long reference) {
    return (int) (reference & (MAX_SEGMENT_BYTES - 1));
  }
}
