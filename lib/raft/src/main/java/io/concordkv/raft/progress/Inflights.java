package io.concordkv.raft.progress;

import io.concordkv.base.Check;

/// The unanswered appends to one follower, as a ring of their last indexes. The number of appends
/// and the sum of their bytes are bounded. An append may be sent while neither bound is reached, so
/// the bytes can exceed their bound by one message.
public final class Inflights {
  private final int maxMessages;
  private final long maxBytes;

  /// The ring of the appends' last indexes. Its length is a power of two.
  private long[] lastIndexes = new long[2];

  /// The size of each append, in the same slots.
  private long[] sizes = new long[2];

  /// The slot of the oldest append.
  private int start;

  /// The number of appends.
  private int count;

  /// The sum of their sizes.
  private long bytes;

  public Inflights(int maxMessages, long maxBytes) {
    Check.that(maxMessages > 0 && maxBytes > 0, "the limits of appends in flight are positive");
    this.maxMessages = maxMessages;
    this.maxBytes = maxBytes;
  }

  public boolean full() {
    return count >= maxMessages || bytes >= maxBytes;
  }

  public int count() {
    return count;
  }

  public long bytes() {
    return bytes;
  }

  public void add(long lastIndex, long size) {
    Check.that(!full(), "no append is sent beyond the window");
    if (count == lastIndexes.length) {
      grow();
    }
    int at = (start + count) & (lastIndexes.length - 1);
    lastIndexes[at] = lastIndex;
    sizes[at] = size;
    count++;
    bytes += size;
  }

  /// Removes the appends that end at or before `index`.
  public void arrived(long index) {
    while (count > 0 && lastIndexes[start] <= index) {
      bytes -= sizes[start];
      start = (start + 1) & (lastIndexes.length - 1);
      count--;
    }
  }

  public void clear() {
    start = 0;
    count = 0;
    bytes = 0;
  }

  private void grow() {
    int capacity = lastIndexes.length;
    var grownIndexes = new long[capacity * 2];
    var grownSizes = new long[capacity * 2];
    for (int i = 0; i < count; i++) {
      int at = (start + i) & (capacity - 1);
      grownIndexes[i] = lastIndexes[at];
      grownSizes[i] = sizes[at];
    }
    lastIndexes = grownIndexes;
    sizes = grownSizes;
    start = 0;
  }
}
