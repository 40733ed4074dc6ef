package io.concordkv.edge.spec;

/// The keyspaces that serve a method. The others refuse its calls, and name the reason.
public enum MethodScope {
  /// All keyspaces.
  KEYSPACE,
  /// Leases, locks and elections. All keyspaces serve them.
  LEASES,
  /// Keyspaces with users of their own: all but the sharded ones.
  USERS,
  /// One Raft group: an etcd keyspace, or a shard that the call selects.
  SHARD,
  /// Only the default keyspace. So its `root` is that of the whole cluster.
  CLUSTER
}
