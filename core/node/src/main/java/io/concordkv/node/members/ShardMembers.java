package io.concordkv.node.members;

import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;
import java.util.List;
import java.util.function.LongFunction;

/// Builds the parts of a shard that list and change its members.
public final class ShardMembers {
  private final MemberChanges changes;
  private final MembershipMaintenance maintenance;
  private final ClusterMembership requests;

  /// @param changes the checks of the leader. The path of writes needs them, so they exist already
  /// @param stranded returns the keyspaces that wait for a member to regain their quorum
  public ShardMembers(
      ShardContext shard,
      MemberChanges changes,
      MemberIdentity identity,
      Bootstrap bootstrap,
      LongFunction<List<String>> stranded) {
    this.changes = changes;
    maintenance =
        new MembershipMaintenance(
            shard.env(),
            shard.group(),
            shard.state(),
            shard.replica(),
            shard.writes(),
            shard.transport(),
            identity,
            bootstrap);
    requests =
        new ClusterMembership(
            shard.env(),
            shard.dispatcher(),
            shard.state(),
            shard.reads(),
            shard.writes(),
            () -> shard.headers().of(0),
            stranded);
  }

  public List<ShardComponent> components() {
    return List.of(maintenance, changes);
  }

  public MembershipMaintenance maintenance() {
    return maintenance;
  }

  public ClusterMembership requests() {
    return requests;
  }
}
