package io.concordkv.inspection.cluster;

import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;
import static io.concordkv.edge.spec.ServingMembers.WITH_DATA;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.inspection.MemberSurvey;
import io.concordkv.node.HostedShard;
import io.concordkv.node.LocalShards;
import io.concordkv.node.api.Reply;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.TransferLeaderRequest;
import io.concordkv.proto.v1.TransferLeaderResponse;

/// Serves `TransferLeader`. Only the leader serves etcd's `MoveLeader`, and a web page can call no
/// other member than its own.
public final class LeadershipCalls implements InspectionCalls {
  private static final MethodSpec<TransferLeaderRequest, TransferLeaderResponse> TRANSFER_LEADER =
      MethodSpec.writes(InspectionGrpc.getTransferLeaderMethod(), ROOT)
          .in(CLUSTER)
          .servedBy(WITH_DATA)
          .audits("shard", "from", "to");

  private final LocalShards shards;
  private final MemberSurvey survey;

  public LeadershipCalls(LocalShards shards, MemberSurvey survey) {
    this.shards = shards;
    this.survey = survey;
  }

  @Override
  public void bind(ServiceBuilder service, InspectedKeyspace keyspace) {
    service.unary(
        TRANSFER_LEADER,
        (request, call) ->
            survey.askOne(
                request.getFrom(), keyspace, request, call, reply -> transfer(request, reply)));
  }

  private void transfer(TransferLeaderRequest request, Reply<TransferLeaderResponse> reply) {
    shards
        .loop()
        .inspect(
            () -> replica(request.getShard()),
            Reply.from(
                shard ->
                    shard.moveLeader(
                        request.getTo(),
                        Reply.from(
                            _ -> reply.done(TransferLeaderResponse.getDefaultInstance()),
                            reply::failed)),
                reply::failed));
  }

  private HostedShard replica(long id) {
    var shard = shards.find(id);
    if (shard == null) {
      boolean exists = shards.map().shard(id) != null;
      throw new ConcordException(exists ? ErrorCode.NOT_LEADER : ErrorCode.SHARD_NOT_FOUND);
    }
    return shard;
  }
}
