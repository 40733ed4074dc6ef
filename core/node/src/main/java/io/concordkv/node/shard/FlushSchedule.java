package io.concordkv.node.shard;

import io.concordkv.base.Check;
import io.concordkv.raft.Entry;

/// Decides behind which entries the engine rotates its memtable
/// ([io.concordkv.storage.engine.lsm.LsmEngine#rotateMemtable]). It counts only log content since
/// the last rotation. All replicas therefore rotate at the same entries, also after a restart.
public final class FlushSchedule {
  /// An entry writes a row with the value and a shorter row of the history.
  private static final int BYTES_PER_BYTE = 2;

  private final long maxEntries;
  private final long maxBytes;

  /// The entries since the last flush point.
  private long entries;

  /// The bytes written since then.
  private long bytes;

  public FlushSchedule(long maxEntries, long maxBytes) {
    Check.that(maxEntries > 0 && maxBytes > 0, "a flush interval has entries");
    this.maxEntries = maxEntries;
    this.maxBytes = maxBytes;
  }

  /// Counts an entry. Returns whether the memtable is rotated behind it.
  boolean add(Entry entry) {
    return add((long) BYTES_PER_BYTE * entry.bytes());
  }

  /// Counts an entry that adds `written` bytes to the engine.
  boolean add(long written) {
    entries++;
    bytes += written;
    return entries >= maxEntries || bytes >= maxBytes;
  }

  /// The way to the next rotation, from 0 to 1.
  double filled() {
    return Math.min(1, Math.max((double) entries / maxEntries, (double) bytes / maxBytes));
  }

  /// Whether no entry was counted since the last rotation.
  boolean isEmpty() {
    return entries == 0;
  }

  void reset() {
    entries = 0;
    bytes = 0;
  }
}
