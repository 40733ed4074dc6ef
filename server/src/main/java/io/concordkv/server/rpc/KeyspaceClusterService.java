package io.concordkv.server.rpc;

import io.concordkv.node.api.Answer;
import io.concordkv.node.members.ClusterMembership;
import io.concordkv.node.shard.Member;
import io.concordkv.proto.etcdserverpb.ClusterGrpc;
import io.concordkv.proto.etcdserverpb.MemberAddRequest;
import io.concordkv.proto.etcdserverpb.MemberListRequest;
import io.concordkv.proto.etcdserverpb.MemberListResponse;
import io.concordkv.proto.etcdserverpb.MemberPromoteRequest;
import io.concordkv.proto.etcdserverpb.MemberRemoveRequest;
import io.concordkv.proto.etcdserverpb.MemberUpdateRequest;
import io.concordkv.server.call.RefusedCalls;
import io.concordkv.server.call.ServiceBuilder;
import io.concordkv.server.call.UnaryCall;
import io.concordkv.server.wire.AnswerHeaders;
import io.grpc.ServerServiceDefinition;
import java.util.List;

/// The members of a keyspace beside the default one. They follow from the placement of the
/// keyspace, so clients cannot change them.
final class KeyspaceClusterService {
  private final ClusterMembership replicas;
  private final KeyspaceMembers members;

  KeyspaceClusterService(ClusterMembership replicas, KeyspaceMembers members) {
    this.replicas = replicas;
    this.members = members;
  }

  ServerServiceDefinition bind(ServiceBuilder service) {
    return service
        .unary(ClusterGrpc.getMemberListMethod(), MemberListRequest.parser(), this::list)
        .unary(
            ClusterGrpc.getMemberAddMethod(),
            MemberAddRequest.parser(),
            (_, call) -> call.fail(RefusedCalls.WHOLE_CLUSTER))
        .unary(
            ClusterGrpc.getMemberRemoveMethod(),
            MemberRemoveRequest.parser(),
            (_, call) -> call.fail(RefusedCalls.WHOLE_CLUSTER))
        .unary(
            ClusterGrpc.getMemberUpdateMethod(),
            MemberUpdateRequest.parser(),
            (_, call) -> call.fail(RefusedCalls.WHOLE_CLUSTER))
        .unary(
            ClusterGrpc.getMemberPromoteMethod(),
            MemberPromoteRequest.parser(),
            (_, call) -> call.fail(RefusedCalls.WHOLE_CLUSTER))
        .build();
  }

  private void list(MemberListRequest request, UnaryCall<MemberListResponse> call) {
    replicas.list(
        request.getLinearizable(),
        call.<Answer<List<Member>>>reply(answer ->
            MemberListResponse.newBuilder()
                .setHeader(AnswerHeaders.at(answer.header(), 0))
                .addAllMembers(
                    ClusterService.messages(
                            members.describe(answer.value(), call.headers(), call.authority()))
                        .toList())
                .build()));
  }
}
