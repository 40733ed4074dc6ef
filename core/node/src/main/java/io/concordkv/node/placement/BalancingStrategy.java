package io.concordkv.node.placement;

/// What the nodes of a cluster are to have in equal shares.
public enum BalancingStrategy {
  /// The number of replicas, and of leaders.
  COUNT,
  /// The stored bytes, and the number of leaders.
  BYTES,
  /// The stored bytes, and the log entries that the leaders commit per second.
  LOAD;

  /// The cost of a replica without data, mostly in memory. So empty replicas are spread, too.
  private static final long REPLICA_BYTES = 64 << 10;

  double ofReplica(ShardLoad load) {
    return this == COUNT ? 1 : load.bytes() + REPLICA_BYTES;
  }

  double ofLeader(ShardLoad load) {
    return this == LOAD ? 1 + load.entriesPerSecond() : 1;
  }
}
