package io.concordkv.storage.engine.skiplist;

import io.concordkv.base.Check;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.RetiredMemory;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/// Off-heap memory, allocated in blocks of multiples of eight bytes. The number of a block is its
/// address in units of eight bytes; 0 is no block. One thread allocates and frees; others read.
///
/// A freed block may still be read in an open epoch, so it is reused only when no such epoch is
/// left. Then it moves to the free list of its size. The garbage collector releases the memory
/// together with this object, so readers never access released memory.
final class OffHeap {
  static final int NOWHERE = 0;
  static final int UNIT = 8;

  private static final int CHUNK_BITS = 17;
  private static final int CHUNK_UNITS = 1 << CHUNK_BITS;
  private static final int FIRST_CHUNK_UNITS = 1 << 9;

  /// Larger blocks, in units, get a chunk of their own.
  private static final int MAX_UNITS = 1 << 12;

  private static final int MAX_CHUNKS = 1 << (Integer.SIZE - CHUNK_BITS);

  private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG_UNALIGNED;
  private static final ValueLayout.OfLong BIG_ENDIAN_LONG = LONG.withOrder(ByteOrder.BIG_ENDIAN);
  private static final VarHandle INT = ValueLayout.JAVA_INT.varHandle();
  private static final VarHandle CHUNKS;

  static {
    try {
      CHUNKS = MethodHandles.lookup().findVarHandle(OffHeap.class, "chunks", MemorySegment[].class);
    } catch (ReflectiveOperationException impossible) {
      throw new ExceptionInInitializerError(impossible);
    }
  }

  private final RetiredMemory deferred;
  private final int[] free = new int[MAX_UNITS + 1];

  /// Other threads find a block through a link that they read with acquire. The link was written
  /// with release after the chunk was entered here. A longer array is also published with release,
  /// since a reader with an older link may be the first to see it.
  private MemorySegment[] chunks = new MemorySegment[4];

  /// A stack of chunk numbers that can be used again.
  private int[] emptyPlaces = new int[4];

  /// The height of that stack.
  private int emptied;

  /// The lowest chunk number that has never been used.
  private int count;

  /// The chunk from which new blocks are cut.
  private int current;

  /// The first free unit of that chunk.
  private int next = 1;

  /// The number of its units.
  private int end = FIRST_CHUNK_UNITS;

  /// The allocated memory.
  private long bytes;

  OffHeap(Epochs epochs) {
    deferred = new RetiredMemory(epochs);
    chunks[0] = allocate(FIRST_CHUNK_UNITS);
    count = 1;
  }

  /// Allocates a block of at least `size` bytes with undefined content.
  int take(int size) {
    int units = units(size);
    if (units > MAX_UNITS) {
      return enter(allocate(units)) << CHUNK_BITS;
    }
    int block = free[units];
    if (block != NOWHERE) {
      free[units] = getInt(block, 0);
      return block;
    }
    if (end - next < units) {
      if (end > next) {
        free(current << CHUNK_BITS | next, end - next);
      }
      current = enter(allocate(CHUNK_UNITS));
      next = 0;
      end = CHUNK_UNITS;
    }
    block = current << CHUNK_BITS | next;
    next += units;
    return block;
  }

  /// Frees a block that was allocated with `size` bytes.
  void giveBack(int block, int size) {
    deferred.add((long) units(size) << 32 | (block & 0xFFFF_FFFFL), size);
  }

  /// Moves blocks without readers to the free lists.
  void collect() {
    for (long item = deferred.poll(); item >= 0; item = deferred.poll()) {
      int block = (int) item;
      int units = (int) (item >>> 32);
      if (units > MAX_UNITS) {
        chunks[block >>> CHUNK_BITS] = chunks[0];
        emptyPlaces[emptied++] = block >>> CHUNK_BITS;
        bytes -= (long) units * UNIT;
      } else {
        free(block, units);
      }
    }
  }

  /// The memory allocated from the system.
  long bytes() {
    return bytes;
  }

  MemorySegment chunk(int block) {
    return ((MemorySegment[]) CHUNKS.getAcquire(this))[block >>> CHUNK_BITS];
  }

  static long offset(int block) {
    return (long) (block & (CHUNK_UNITS - 1)) * UNIT;
  }

  int getInt(int block, int at) {
    return (int) INT.get(chunk(block), offset(block) + at);
  }

  void setInt(int block, int at, int value) {
    INT.set(chunk(block), offset(block) + at, value);
  }

  int getIntAcquire(int block, int at) {
    return (int) INT.getAcquire(chunk(block), offset(block) + at);
  }

  void setIntRelease(int block, int at, int value) {
    INT.setRelease(chunk(block), offset(block) + at, value);
  }

  long getLong(int block, int at) {
    return chunk(block).get(LONG, offset(block) + at);
  }

  void setLong(int block, int at, long value) {
    chunk(block).set(LONG, offset(block) + at, value);
  }

  /// Reads eight bytes, the first as the most significant.
  long getBytes(int block, int at) {
    return chunk(block).get(BIG_ENDIAN_LONG, offset(block) + at);
  }

  void write(int block, int at, byte[] source, int from, int length) {
    MemorySegment.copy(
        source, from, chunk(block), ValueLayout.JAVA_BYTE, offset(block) + at, length);
  }

  byte[] read(int block, int at, int length) {
    var copy = new byte[length];
    MemorySegment.copy(chunk(block), ValueLayout.JAVA_BYTE, offset(block) + at, copy, 0, length);
    return copy;
  }

  private static int units(int size) {
    return (size + UNIT - 1) / UNIT;
  }

  private MemorySegment allocate(int units) {
    bytes += (long) units * UNIT;
    return Arena.ofAuto().allocate((long) units * UNIT, UNIT);
  }

  private int enter(MemorySegment chunk) {
    int place = emptied > 0 ? emptyPlaces[--emptied] : count++;
    if (place == chunks.length) {
      CHUNKS.setRelease(this, Arrays.copyOf(chunks, 2 * place));
      emptyPlaces = Arrays.copyOf(emptyPlaces, 2 * place);
    }
    Check.that(
        place < MAX_CHUNKS, "%d chunks are more than the %d there can be", place, MAX_CHUNKS);
    chunks[place] = chunk;
    return place;
  }

  private void free(int block, int units) {
    setInt(block, 0, free[units]);
    free[units] = block;
  }
}
