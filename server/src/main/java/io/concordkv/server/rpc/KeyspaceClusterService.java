package io.concordkv.server.rpc;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.node.api.Answer;
import io.concordkv.node.members.ClusterMembership;
import io.concordkv.node.table.Member;
import io.concordkv.proto.etcdserverpb.MemberListRequest;
import io.concordkv.proto.etcdserverpb.MemberListResponse;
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
    return service.unary(EtcdMethods.MEMBER_LIST, this::list).build();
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
