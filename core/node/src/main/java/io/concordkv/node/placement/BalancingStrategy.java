package io.concordkv.node.placement;

/// What the nodes of a cluster are to have in equal shares.
public enum BalancingStrategy {
  /// The number of replicas, and of leaders.
  COUNT,
  /// The stored bytes, and the number of leaders.
  BYTES,
  /// The stored bytes, the number of leaders, and the reads and writes per second.
  LOAD;

  /// The cost of a replica without data, mostly in memory. So empty replicas are spread, too.
  private static final long REPLICA_BYTES = 64 << 10;

  double size(ShardLoad load) {
    return this == COUNT ? 1 : load.bytes() + REPLICA_BYTES;
  }

  /// The requests per second of each of `replicas`. All apply each write, and they share the reads.
  double rate(ShardLoad load, int replicas) {
    return this == LOAD ? load.entriesPerSecond() + load.readsPerSecond() / replicas : 0;
  }
}
