package io.concordkv.storage.engine.redblack;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.KeyPrefix;
import io.concordkv.storage.engine.memory.PairHeap;
import io.concordkv.storage.engine.memory.RetiredMemory;
import java.util.Arrays;

/// The nodes of a tree, identified by numbers. A node has four words:
///
/// 1. eight bytes of the key
/// 2. the reference and size of the pair, and the offset of those eight bytes in the key
/// 3. the links to both children
/// 4. the epoch number of its creation, and the length of the key
///
/// The colour of a node is part of the link to it, so the parent knows it without reading the node.
/// A node that was created at or before the newest open epoch is never changed.
final class RedBlackNodes {
  static final int NONE = 0;
  static final int LEFT = 0;
  static final int RIGHT = 1;

  private static final int CHUNK_BITS = 10;
  private static final int CHUNK_MASK = (1 << CHUNK_BITS) - 1;
  private static final int PAIR = 1;
  private static final long REFERENCE_MASK = (1L << PairHeap.REFERENCE_BITS) - 1;
  private static final int SKIPPED_SHIFT = PairHeap.REFERENCE_BITS + PairHeap.SIZE_BITS;
  private static final int MAX_SKIPPED = 0xFF;
  private static final int LINKS = 2;
  private static final int BORN = 3;
  private static final int BORN_BITS = 56;
  private static final long BORN_MASK = (1L << BORN_BITS) - 1;

  /// The stored length of all keys with this length or more.
  static final int LONG = 0xFF;

  private final Epochs epochs;
  private final RetiredMemory deferred;

  /// The words of all nodes, in chunks.
  private long[][] chunks = new long[4][];

  /// Free nodes that no open epoch can access.
  private int[] free = new int[16];

  /// The number of nodes that can be used again.
  private int freed;

  /// The lowest node number that has never been used. The number 0 means no node.
  private int count = 1;

  RedBlackNodes(Epochs epochs) {
    this.epochs = epochs;
    deferred = new RetiredMemory(epochs);
    chunks[0] = new long[4 << 2];
  }

  long[][] chunks() {
    return chunks;
  }

  /// @param skipped the offset of the node's word in the key
  int make(Bytes key, Bytes value, int skipped, long reference) {
    int start = Math.min(skipped, MAX_SKIPPED);
    return make(
        KeyPrefix.of(key, start),
        (long) start << SKIPPED_SHIFT | withSize(reference, key, value),
        Math.min(key.length(), LONG));
  }

  private static long withSize(long reference, Bytes key, Bytes value) {
    return PairHeap.shortSize(key, value) << PairHeap.REFERENCE_BITS | reference;
  }

  /// Creates a node with the key and the pair of another one.
  int makeLike(long[][] others, int other) {
    long[] chunk = others[other >>> CHUNK_BITS];
    int at = (other & CHUNK_MASK) << 2;
    return make(chunk[at], chunk[at + PAIR], chunk[at + BORN] >>> BORN_BITS);
  }

  private int make(long word, long pair, long keyLength) {
    int node = freed > 0 ? free[--freed] : (int) deferred.poll();
    if (node < 0) {
      node = extend();
    }
    long[] chunk = chunks[node >>> CHUNK_BITS];
    int at = (node & CHUNK_MASK) << 2;
    chunk[at] = word;
    chunk[at + PAIR] = pair;
    chunk[at + LINKS] = 0;
    chunk[at + BORN] = keyLength << BORN_BITS | epochs.now();
    return node;
  }

  boolean isShared(int node) {
    return (born(chunks, node) & BORN_MASK) <= epochs.newest();
  }

  /// The node itself, or a copy if an open epoch can access it.
  int writable(int node) {
    if (!isShared(node)) {
      return node;
    }
    int copy = makeLike(chunks, node);
    setLinks(copy, links(chunks, node));
    deferred.add(node, 4 * Long.BYTES);
    return copy;
  }

  /// Frees a writable node, which no epoch can access.
  void free(int node) {
    Check.that(!isShared(node), "a node of an open epoch cannot be reused");
    if (freed == free.length) {
      free = Arrays.copyOf(free, 2 * freed);
    }
    free[freed++] = node;
  }

  /// Sets the new reference and size of a pair after its value changed.
  void replace(int node, Bytes key, Bytes value, long reference) {
    long[] chunk = chunks[node >>> CHUNK_BITS];
    int at = ((node & CHUNK_MASK) << 2) + PAIR;
    long skipped = chunk[at] >>> SKIPPED_SHIFT;
    chunk[at] = skipped << SKIPPED_SHIFT | withSize(reference, key, value);
  }

  /// Sets the new reference of a moved pair.
  void setReference(int node, long reference) {
    long[] chunk = chunks[node >>> CHUNK_BITS];
    int at = ((node & CHUNK_MASK) << 2) + PAIR;
    chunk[at] = (chunk[at] & ~REFERENCE_MASK) | reference;
  }

  /// Copies the key and the pair of `other` to `node`.
  void setPair(int node, int other) {
    long[] from = chunks[other >>> CHUNK_BITS];
    int fromAt = (other & CHUNK_MASK) << 2;
    long[] to = chunks[node >>> CHUNK_BITS];
    int toAt = (node & CHUNK_MASK) << 2;
    to[toAt] = from[fromAt];
    to[toAt + PAIR] = from[fromAt + PAIR];
    to[toAt + BORN] = (from[fromAt + BORN] & ~BORN_MASK) | (to[toAt + BORN] & BORN_MASK);
  }

  void setLink(int node, int side, int link) {
    long links = links(chunks, node);
    setLinks(
        node,
        side == LEFT
            ? (links & 0xFFFF_FFFFL) | ((long) link << 32)
            : (links & 0xFFFF_FFFF_0000_0000L) | (link & 0xFFFF_FFFFL));
  }

  int link(int node, int side) {
    return link(chunks, node, side);
  }

  /// Eight bytes of the key, as a [KeyPrefix].
  static long word(long[][] chunks, int node) {
    return chunks[node >>> CHUNK_BITS][(node & CHUNK_MASK) << 2];
  }

  /// The offset of the word in the key.
  static int skipped(long[][] chunks, int node) {
    return (int) (pair(chunks, node) >>> SKIPPED_SHIFT);
  }

  /// The length of the key, at most [#LONG].
  static int keyLength(long[][] chunks, int node) {
    return (int) (born(chunks, node) >>> BORN_BITS);
  }

  /// The reference of the pair.
  static long reference(long[][] chunks, int node) {
    return pair(chunks, node) & REFERENCE_MASK;
  }

  /// The size of the pair in the heap.
  static int pairBytes(long[][] chunks, byte[][] segments, int node) {
    int known = (int) (pair(chunks, node) >>> PairHeap.REFERENCE_BITS) & 0xFFFF;
    return PairHeap.size(segments, reference(chunks, node), known);
  }

  static int link(long[][] chunks, int node, int side) {
    long links = links(chunks, node);
    return side == LEFT ? (int) (links >>> 32) : (int) links;
  }

  static int child(long[][] chunks, int node, int side) {
    return link(chunks, node, side) >>> 1;
  }

  static int black(int node) {
    return node << 1;
  }

  static int red(int node) {
    return node << 1 | 1;
  }

  static boolean isRed(int link) {
    return (link & 1) != 0;
  }

  static boolean isSound(long[][] chunks, byte[][] segments, int node) {
    var key = PairHeap.key(segments, reference(chunks, node));
    return word(chunks, node) == KeyPrefix.of(key, skipped(chunks, node))
        && keyLength(chunks, node) == Math.min(key.length(), LONG)
        && pairBytes(chunks, segments, node) == PairHeap.size(segments, reference(chunks, node));
  }

  long bytes() {
    long bytes = 4L * free.length + 16L * chunks.length;
    for (long[] chunk : chunks) {
      bytes += chunk == null ? 0 : 8L * chunk.length;
    }
    return bytes;
  }

  private static long pair(long[][] chunks, int node) {
    return chunks[node >>> CHUNK_BITS][((node & CHUNK_MASK) << 2) + PAIR];
  }

  private static long born(long[][] chunks, int node) {
    return chunks[node >>> CHUNK_BITS][((node & CHUNK_MASK) << 2) + BORN];
  }

  private static long links(long[][] chunks, int node) {
    return chunks[node >>> CHUNK_BITS][((node & CHUNK_MASK) << 2) + LINKS];
  }

  private void setLinks(int node, long links) {
    chunks[node >>> CHUNK_BITS][((node & CHUNK_MASK) << 2) + LINKS] = links;
  }

  private int extend() {
    int node = count++;
    int chunk = node >>> CHUNK_BITS;
    if (chunk == chunks.length) {
      chunks = Arrays.copyOf(chunks, 2 * chunk);
    }
    int wanted = ((node & CHUNK_MASK) + 1) << 2;
    if (chunks[chunk] == null) {
      chunks[chunk] = new long[4 << CHUNK_BITS];
    } else if (chunks[chunk].length < wanted) {
      // The first chunk grows. Readers of earlier epochs keep the old array of chunks.
      chunks = chunks.clone();
      chunks[chunk] = Arrays.copyOf(chunks[chunk], 2 * chunks[chunk].length);
    }
    return node;
  }
}
