package io.concordkv.node.journal;

/// The role of a cluster in standby replication. The names are stored.
public enum PairRole {
  /// The cluster has no peer cluster.
  ALONE,
  PRIMARY,
  /// A primary in a switchover, whose shards end their transactions.
  DRAINING,
  /// A primary in a switchover, which waits until the standby has its last records.
  SEALED,
  /// A primary whose switchover has failed.
  REOPENING,
  STANDBY,
  /// A standby that asks for a switchover.
  SWITCHING,
  /// A standby that becomes the primary.
  PROMOTING,
  /// A standby that becomes an independent cluster.
  DETACHING,
  /// A former primary that has learned of a failover.
  FENCED;

  /// Whether the cluster accepts writes and linearizable reads.
  public boolean serves() {
    return this == ALONE || this == PRIMARY || this == REOPENING;
  }

  /// Whether the cluster copies its peer.
  public boolean follows() {
    return this == STANDBY || this == SWITCHING;
  }
}
