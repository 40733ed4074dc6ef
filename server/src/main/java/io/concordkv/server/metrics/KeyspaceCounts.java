package io.concordkv.server.metrics;

/// Numbers about the keyspaces of a member. Any thread may read them.
public interface KeyspaceCounts {
  /// The replicas of keyspaces on this member.
  int replicas();

  /// The replicas that this member still opens.
  int opening();

  /// Replicas that know no leader.
  int leaderless();

  /// Whether a replica of this keyspace knows no leader. By default, none is reported.
  default boolean isLeaderless(String keyspace) {
    return false;
  }

  /// The calls that this member has passed on to a member with a replica.
  long passedCalls();
}
