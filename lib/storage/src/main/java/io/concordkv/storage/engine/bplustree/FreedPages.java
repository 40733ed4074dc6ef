package io.concordkv.storage.engine.bplustree;

import java.util.Arrays;

/// References to pages that the newest tree no longer contains, each with its generation.
final class FreedPages {
  /// The place and the generation of each page, alternating.
  private long[] pairs = new long[16];

  /// The number of used slots, which is twice the number of pages.
  private int size;

  void add(long place, long generation) {
    if (size == pairs.length) {
      pairs = Arrays.copyOf(pairs, 2 * size);
    }
    pairs[size++] = place;
    pairs[size++] = generation;
  }

  int count() {
    return size / 2;
  }

  long place(int index) {
    return pairs[2 * index];
  }

  long generation(int index) {
    return pairs[2 * index + 1];
  }
}
