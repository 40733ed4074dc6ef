package io.concordkv.node.shard;

/// Limits the [CompactionHashes] that stores compute at a time. On the loop.
///
/// Each hash holds a view, and keeps one step in the queue of the background workers. Flushes wait
/// behind these steps. Many keyspaces compact at the same moment if they have the same retention.
public final class HashingLimit {
  /// The most that the queued steps read together.
  private static final long MAX_BYTES = 16 << 20;

  /// The cost of a step in a small store, and in a large one.
  private static final long MIN_STEP_BYTES = 64 << 10;

  private static final long MAX_STEP_BYTES = 4 << 20;

  /// The cost of the running hashes; at most [#MAX_BYTES].
  private long bytes;

  /// Counts the hash of a store, if there is room for it.
  boolean tryAcquire(long storeBytes) {
    if (bytes + cost(storeBytes) > MAX_BYTES) {
      return false;
    }
    bytes += cost(storeBytes);
    return true;
  }

  void release(long storeBytes) {
    bytes -= cost(storeBytes);
  }

  private static long cost(long storeBytes) {
    return Math.clamp(storeBytes, MIN_STEP_BYTES, MAX_STEP_BYTES);
  }
}
