package io.concordkv.server.rpc;

import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.auth.CallPermission;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.site.SiteMessages;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.NodeDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.SplitPlans;
import io.concordkv.node.control.ClusterPlacement;
import io.concordkv.node.placement.BalancingStrategy;
import io.concordkv.node.placement.ShardBalancer;
import io.concordkv.node.sharded.ShardSplits;
import io.concordkv.proto.v1.AlterNodeRequest;
import io.concordkv.proto.v1.AlterNodeResponse;
import io.concordkv.proto.v1.BalanceRequest;
import io.concordkv.proto.v1.BalanceResponse;
import io.concordkv.proto.v1.Label;
import io.concordkv.proto.v1.ListDatacentersRequest;
import io.concordkv.proto.v1.ListDatacentersResponse;
import io.concordkv.proto.v1.ListNodesRequest;
import io.concordkv.proto.v1.ListNodesResponse;
import io.concordkv.proto.v1.ListShardsRequest;
import io.concordkv.proto.v1.ListShardsResponse;
import io.concordkv.proto.v1.Move;
import io.concordkv.proto.v1.MoveReplicaRequest;
import io.concordkv.proto.v1.MoveReplicaResponse;
import io.concordkv.proto.v1.Node;
import io.concordkv.proto.v1.PlacementGrpc;
import io.concordkv.proto.v1.ShardState;
import io.concordkv.proto.v1.SplitShardRequest;
import io.concordkv.proto.v1.SplitShardResponse;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Lists the nodes and shards of the cluster, and changes their placement.
final class PlacementService {
  private static final MethodSpec<ListNodesRequest, ListNodesResponse> LIST_NODES =
      MethodSpec.reads(PlacementGrpc.getListNodesMethod(), ROOT).in(CLUSTER);

  private static final MethodSpec<AlterNodeRequest, AlterNodeResponse> ALTER_NODE =
      MethodSpec.writes(PlacementGrpc.getAlterNodeMethod(), ROOT)
          .in(CLUSTER)
          .audits("id", "name", "draining", "force");

  private static final MethodSpec<ListShardsRequest, ListShardsResponse> LIST_SHARDS =
      MethodSpec.reads(PlacementGrpc.getListShardsMethod(), ROOT).in(CLUSTER);

  private static final MethodSpec<MoveReplicaRequest, MoveReplicaResponse> MOVE_REPLICA =
      MethodSpec.writes(PlacementGrpc.getMoveReplicaMethod(), ROOT)
          .in(CLUSTER)
          .audits("shard", "from", "to");

  private static final MethodSpec<BalanceRequest, BalanceResponse> BALANCE =
      MethodSpec.writes(PlacementGrpc.getBalanceMethod(), ROOT).in(CLUSTER).audits("strategy");

  private static final MethodSpec<SplitShardRequest, SplitShardResponse> SPLIT_SHARD =
      MethodSpec.writes(PlacementGrpc.getSplitShardMethod(), CallPermission.LATEST_ROOT)
          .in(CLUSTER)
          .audits("shard", "cancel");
  private static final MethodSpec<ListDatacentersRequest, ListDatacentersResponse>
      LIST_DATACENTERS =
          MethodSpec.reads(PlacementGrpc.getListDatacentersMethod(), ROOT).in(CLUSTER);

  private static final int MAX_LABELS = 16;
  private static final int MAX_LABEL_LENGTH = 100;

  private final ClusterPlacement placement;
  private final ShardSplits splits;

  PlacementService(ClusterPlacement placement, ShardSplits splits) {
    this.splits = splits;
    this.placement = placement;
  }

  ServerServiceDefinition bind(ServiceBuilder service) {
    return service
        .unary(LIST_NODES, this::listNodes)
        .unary(
            LIST_DATACENTERS,
            (_, call) -> placement.datacenters().list(call.reply(SiteMessages::list)))
        .unary(ALTER_NODE, this::alterNode)
        .unary(LIST_SHARDS, this::listShards)
        .unary(MOVE_REPLICA, this::move)
        .unary(SPLIT_SHARD, this::split)
        .unary(BALANCE, this::balance)
        .build();
  }

  private void listNodes(ListNodesRequest request, UnaryCall<ListNodesResponse> call) {
    placement.nodes(
        call.handle(nodes ->
            call.answer(
                ListNodesResponse.newBuilder()
                    .addAllNodes(nodes.stream().map(PlacementService::message).toList())
                    .build())));
  }

  private static Node message(ClusterPlacement.NodeState state) {
    return Node.newBuilder()
        .setId(state.member().id())
        .setName(state.member().name())
        .addAllLabels(
            state.node().labels().stream()
                .map(each -> Label.newBuilder().setName(each.name()).setValue(each.value()).build())
                .toList())
        .setDraining(state.node().draining())
        .setConnected(state.connected())
        .setReplicas(state.replicas())
        .setLeaders(state.leaders())
        .setBytes(state.bytes())
        .build();
  }

  private void alterNode(AlterNodeRequest request, UnaryCall<AlterNodeResponse> call) {
    for (var label : request.getLabelsList()) {
      if (label.getName().isEmpty()
          || label.getName().length() > MAX_LABEL_LENGTH
          || label.getValue().length() > MAX_LABEL_LENGTH) {
        throw new ConcordException(ErrorCode.BAD_SETTING);
      }
    }
    placement.alter(
        request.getId(),
        node -> altered(node, request),
        call.handle(_ -> call.answer(AlterNodeResponse.getDefaultInstance())));
  }

  private static NodeDescriptor altered(NodeDescriptor node, AlterNodeRequest request) {
    var labels = new TreeMap<String, String>();
    request.getLabelsList().forEach(each -> labels.put(each.getName(), each.getValue()));
    var labelled = node.with(labels);
    if (labelled.labels().size() > MAX_LABELS) {
      throw new ConcordException(ErrorCode.BAD_SETTING);
    }
    if (request.getDraining() && request.getForce()) {
      return labelled.drainedByForce();
    }
    return request.hasDraining() ? labelled.drained(request.getDraining()) : labelled;
  }

  private void listShards(ListShardsRequest request, UnaryCall<ListShardsResponse> call) {
    placement.shards(
        call.handle(shards -> {
          var voters = placement.voters();
          var response = ListShardsResponse.newBuilder();
          shards.forEach(each -> response.addShards(message(each, voters.get(each.shard().id()))));
          call.answer(response.build());
        }));
  }

  private ShardState message(
      ClusterPlacement.ShardState state, ClusterPlacement.@Nullable Voters voters) {
    return ShardState.newBuilder()
        .setId(state.shard().id())
        .setKeyspace(state.keyspace())
        .setSplitting(splits.isSplit(state.shard().id()))
        .setLeader(state.leader())
        .addAllPlacement(state.shard().placement())
        .addAllMembers(state.members())
        .addAllVoters(voters == null ? List.of() : voters.all())
        .addAllCurrentVoters(voters == null ? List.of() : voters.current())
        .setCopies(state.copies().present())
        .setWantedCopies(state.copies().wanted())
        .setBytes(state.bytes())
        .build();
  }

  private void move(MoveReplicaRequest request, UnaryCall<MoveReplicaResponse> call) {
    placement.move(
        request.getShard(),
        request.getFrom(),
        request.getTo(),
        call.handle(_ -> call.answer(MoveReplicaResponse.getDefaultInstance())));
  }

  private void split(SplitShardRequest request, UnaryCall<SplitShardResponse> call) {
    long shard = request.getShard();
    Reply<ShardMap> reply =
        call.reply(map ->
            SplitShardResponse.newBuilder()
                .addAllHalves(
                    SplitPlans.halves(map, shard).stream().map(ShardDescriptor::id).toList())
                .build());
    if (request.getCancel()) {
      splits.cancel(shard, reply);
    } else {
      splits.begin(shard, reply);
    }
  }

  private void balance(BalanceRequest request, UnaryCall<BalanceResponse> call) {
    var strategy =
        switch (request.getStrategy()) {
          case LOAD -> BalancingStrategy.LOAD;
          case COUNT -> BalancingStrategy.COUNT;
          case BYTES -> BalancingStrategy.BYTES;
          case UNRECOGNIZED -> throw new ConcordException(ErrorCode.BAD_SETTING);
        };
    placement.balance(strategy, call.handle(plan -> call.answer(message(plan))));
  }

  private static BalanceResponse message(ShardBalancer.Plan plan) {
    var response = BalanceResponse.newBuilder();
    plan.placements()
        .forEach((shard, nodes) ->
            response.addMoves(Move.newBuilder().setShard(shard).addAllPlacement(nodes)));
    plan.leaders()
        .forEach((shard, leader) ->
            response.addMoves(Move.newBuilder().setShard(shard).setLeader(leader)));
    return response.build();
  }
}
