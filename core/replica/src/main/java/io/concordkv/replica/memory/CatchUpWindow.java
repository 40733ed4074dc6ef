package io.concordkv.replica.memory;

import io.concordkv.raft.Entry;
import java.util.ArrayDeque;
import java.util.List;

/// Decides how many applied entries stay in memory for slow followers. Limits their number and
/// their size, in units of applied batches.
public final class CatchUpWindow {
  private record Batch(long last, int entries, long bytes) {}

  private final long maxEntries;
  private final long maxBytes;
  private final ArrayDeque<Batch> batches = new ArrayDeque<>(1);

  /// The index of the last entry that has left the window.
  private long start;

  /// The number of entries in the window.
  private long entries;

  /// The size of the entries in the window.
  private long bytes;

  public CatchUpWindow(long maxEntries, long maxBytes, long start) {
    this.maxEntries = maxEntries;
    this.maxBytes = maxBytes;
    this.start = start;
  }

  /// Adds applied entries. Returns the index up to which memory may drop entries.
  public long add(List<Entry> applied, long appliedBytes) {
    if (!applied.isEmpty()) {
      batches.add(new Batch(applied.getLast().index(), applied.size(), appliedBytes));
      entries += applied.size();
      bytes += appliedBytes;
    }
    return shrink(maxBytes);
  }

  /// Drops at least `droppedBytes` of the oldest entries, or all. Returns as [#add].
  long drop(long droppedBytes) {
    return shrink(Math.max(0, bytes - droppedBytes));
  }

  long bytes() {
    return bytes;
  }

  private long shrink(long keptBytes) {
    while (entries > maxEntries || bytes > keptBytes) {
      var oldest = batches.remove();
      entries -= oldest.entries;
      bytes -= oldest.bytes;
      start = oldest.last;
    }
    return start;
  }

  public void restart(long index) {
    batches.clear();
    entries = 0;
    bytes = 0;
    start = index;
  }

  /// The last index that may be dropped.
  public long start() {
    return start;
  }
}
