package io.concordkv.node.keyed;

/// The memory for the results of keyed writes in all shards of a member. On the loop.
public final class ResultBudget {
  private static final long MAX_BYTES = 48 << 20;
  private static final int BUDGET_PARTS = 16;

  /// The memory that a shard keeps in a full keyspace: the slots of a few hundred callers.
  private static final long KEPT_BYTES = 64 << 10;

  private final long limitBytes;

  /// The memory of the results of all shards.
  private long usedBytes;

  /// The number of shards with results.
  private int shards;

  /// @param memoryBytes the member's whole budget
  public ResultBudget(long memoryBytes) {
    limitBytes = Math.min(MAX_BYTES, memoryBytes / BUDGET_PARTS);
  }

  /// Notes that the results of a shard have changed their size.
  void resize(long fromBytes, long toBytes) {
    usedBytes += toBytes - fromBytes;
    shards += Long.signum(toBytes) - Long.signum(fromBytes);
  }

  /// The memory that a shard with `ownBytes` should free. It may always keep an equal share, so a
  /// busy keyspace cannot take the memory of another one. It frees more than the excess, so that
  /// one log entry lasts for many writes.
  ///
  /// Results count as data of their keyspace, so they also give way before it is full.
  long excessBytes(long ownBytes, long roomBytes) {
    long shared = Math.min(usedBytes - limitBytes, ownBytes - limitBytes / Math.max(1, shards));
    long needed = Math.min(limitBytes / 4 - roomBytes, ownBytes - KEPT_BYTES);
    long excess = Math.max(shared, needed);
    // The extra 1/32 of the shard's results makes one log entry last for many writes.
    return excess <= 0 ? 0 : excess + ownBytes / 32;
  }
}
