package io.concordkv.node;

import io.concordkv.node.admission.FairAdmission;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.SplitPlans;
import io.concordkv.node.limits.NodeLimits;

/// Puts the replicas of a node under its limits, and under the quotas and rate limits of their
/// keyspaces.
///
/// @param quotaBytes the quota of a shard whose keyspace has none, or 0 for no limit
record ShardLimits(NodeLimits node, FairAdmission admission, long quotaBytes) {
  /// Counts a replica that has just opened.
  void add(HostedShard shard, ShardMap map) {
    var descriptor = map.shard(shard.id());
    var maintenance = shard.parts.maintenance;
    var parts =
        new NodeLimits.Parts(
            shard.stateMachine(), shard.replica(), maintenance.files(), maintenance.quota());
    // The map of a cluster without further keyspaces is empty.
    int keyspace =
        shard.id() == Node.GROUP
            ? KeyspaceDescriptor.DEFAULT.id()
            : descriptor == null ? 0 : descriptor.keyspace();
    shard.parts.account.set(node.add(shard.id(), keyspace, parts));
  }

  /// The quota of a keyspace can change while its replicas run. Each shard gets a fixed part, which
  /// needs no messages between the shards.
  void follow(HostedShard shard, ShardMap map) {
    var descriptor = map.shard(shard.id());
    var keyspace = descriptor == null ? null : map.keyspace(descriptor.keyspace());
    if (descriptor != null && keyspace != null) {
      long own = SplitPlans.share(map, descriptor, keyspace.settings().quotaBytes());
      shard.parts.maintenance.quota().limit(own == 0 ? quotaBytes : own);
      admission.limit(keyspace.id(), keyspace.settings().rateLimit());
    }
  }
}
