package io.concordkv.node.members;

import io.concordkv.base.env.Env;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.requests.NodeFrames;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.replica.Replica;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.util.List;
import java.util.function.LongPredicate;

/// The periodic work for the members of a shard.
///
/// - Removed members are released.
/// - In the default shard, whose members are the nodes of the cluster, each node publishes itself.
/// - In any other shard, the members follow the placement of the shard.
public final class MembershipMaintenance implements ShardComponent {
  private final boolean isDefault;
  private final MemberPublication publication;
  private final RemovedMemberRelease release;
  private final ReplicaReconciler reconciler;

  public MembershipMaintenance(
      Env env,
      long group,
      ShardStateMachine shard,
      Replica replica,
      PendingWrites writes,
      Transport transport,
      MemberIdentity identity,
      Bootstrap bootstrap) {
    isDefault = group == ShardMap.DEFAULT_SHARD;
    publication = new MemberPublication(env.clock(), shard, writes, identity, bootstrap);
    release = new RemovedMemberRelease(shard, writes);
    reconciler = new ReplicaReconciler(env, group, shard, replica, writes, transport);
  }

  /// Whether this node has no more to publish.
  public boolean isPublished() {
    return !isDefault || publication.done();
  }

  /// Whether the members are those of the placement, as far as this node has to care for it.
  public boolean isSettled() {
    return reconciler.isSettled();
  }

  public void locate(ShardMap map) {
    reconciler.locate(map);
  }

  /// Sets the nodes that should have a replica. `departed` tells whether a node was removed from
  /// the cluster, or is being replaced.
  public void place(List<Long> nodes, LongPredicate departed) {
    reconciler.place(nodes, departed);
  }

  @Override
  public void lead(KnownLeader now) {
    reconciler.lead(now);
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.REPLICA_REMOVED);
  }

  @Override
  public void receive(long from, Frame frame) {
    reconciler.removed(from, NodeFrames.readReplicaRemoved(frame.payload()));
  }

  @Override
  public boolean isAwaited() {
    return !isPublished();
  }

  @Override
  public void sweep() {
    release.sweep();
    if (isDefault) {
      publication.sweep();
    } else {
      reconciler.sweep();
    }
  }
}
