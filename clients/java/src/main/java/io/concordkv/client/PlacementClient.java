package io.concordkv.client;

import io.concordkv.proto.v1.AlterNodeRequest;
import io.concordkv.proto.v1.BalanceRequest;
import io.concordkv.proto.v1.Datacenter;
import io.concordkv.proto.v1.Label;
import io.concordkv.proto.v1.ListDatacentersRequest;
import io.concordkv.proto.v1.ListNodesRequest;
import io.concordkv.proto.v1.ListShardsRequest;
import io.concordkv.proto.v1.Move;
import io.concordkv.proto.v1.MoveReplicaRequest;
import io.concordkv.proto.v1.Node;
import io.concordkv.proto.v1.PlacementGrpc;
import io.concordkv.proto.v1.ShardState;
import io.concordkv.proto.v1.SplitShardRequest;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/// Lists and changes the placement of replicas on members.
///
/// A failed call throws a [ClientException]. After [ClientException.OutcomeUnknown], a change may
/// have been applied: check the current state before you retry.
public final class PlacementClient {
  private static final long SPLIT_POLL_NANOS = 200_000_000;

  private final CallRouter calls;

  PlacementClient(CallRouter calls) {
    this.calls = calls;
  }

  /// The members that can have replicas.
  public List<Node> nodes() {
    var request = ListNodesRequest.getDefaultInstance();
    return calls.awaitRead(PlacementGrpc.getListNodesMethod(), request).getNodesList();
  }

  /// Sets labels of a member. Replicas of a shard are in different `zone`s, or else on different
  /// `machine`s. An empty value removes a label.
  public void label(long member, Map<String, String> labels) {
    var request = AlterNodeRequest.newBuilder().setId(member);
    labels.forEach(
        (name, value) -> request.addLabels(Label.newBuilder().setName(name).setValue(value)));
    alter(request);
  }

  /// Moves all replicas of keyspaces away from a member, or lets it have replicas again. A drain is
  /// refused if no connected member can take one of the replicas.
  public void drain(long member, boolean draining) {
    alter(AlterNodeRequest.newBuilder().setId(member).setDraining(draining));
  }

  /// Drains a member even if shards then have fewer copies. The last copy of a shard stays.
  public void drainByForce(long member) {
    alter(AlterNodeRequest.newBuilder().setId(member).setDraining(true).setForce(true));
  }

  private void alter(AlterNodeRequest.Builder request) {
    calls.awaitWrite(PlacementGrpc.getAlterNodeMethod(), request.build());
  }

  /// The datacenters, as one member sees them. The call needs no quorum.
  public List<Datacenter> datacenters() {
    return calls
        .leaderless(
            PlacementGrpc.getListDatacentersMethod(),
            ListDatacentersRequest.getDefaultInstance(),
            true)
        .getDatacentersList();
  }

  /// The shards of all keyspaces.
  public List<ShardState> shards() {
    var request = ListShardsRequest.getDefaultInstance();
    return calls.awaitRead(PlacementGrpc.getListShardsMethod(), request).getShardsList();
  }

  /// Moves a replica to another member while the shard stays available. Returns when the move
  /// begins.
  public void move(long shard, long from, long to) {
    var request = MoveReplicaRequest.newBuilder().setShard(shard).setFrom(from).setTo(to).build();
    calls.awaitWrite(PlacementGrpc.getMoveReplicaMethod(), request);
  }

  /// Begins to split a shard of a sharded keyspace, unless it is being split. Returns the ids of
  /// the two shards that will replace it.
  public List<Long> split(long shard) {
    return split(SplitShardRequest.newBuilder().setShard(shard));
  }

  private List<Long> split(SplitShardRequest.Builder request) {
    return calls.awaitWrite(PlacementGrpc.getSplitShardMethod(), request.build()).getHalvesList();
  }

  /// Ends a running split. Fails if the shard is replaced already.
  public void cancelSplit(long shard) {
    split(SplitShardRequest.newBuilder().setShard(shard).setCancel(true));
  }

  /// Waits while a shard is being split. Returns true if the shard is gone, and false if the split
  /// was cancelled.
  public boolean awaitSplit(long shard) {
    while (true) {
      var state = shards().stream().filter(each -> each.getId() == shard).findFirst();
      if (state.isEmpty() || !state.get().getSplitting()) {
        return state.isEmpty();
      }
      LockSupport.parkNanos(SPLIT_POLL_NANOS);
    }
  }

  /// Starts balancing the members. Returns the first moves; none if all is balanced.
  public List<Move> balance(BalanceRequest.Strategy strategy) {
    var request = BalanceRequest.newBuilder().setStrategy(strategy).build();
    return calls.awaitWrite(PlacementGrpc.getBalanceMethod(), request).getMovesList();
  }
}
