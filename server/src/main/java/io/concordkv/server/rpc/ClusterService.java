package io.concordkv.server.rpc;

import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.edge.wire.PeerUrls;
import io.concordkv.node.api.Answer;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.members.ClusterMembership;
import io.concordkv.node.table.Member;
import io.concordkv.proto.etcdserverpb.MemberAddRequest;
import io.concordkv.proto.etcdserverpb.MemberAddResponse;
import io.concordkv.proto.etcdserverpb.MemberListRequest;
import io.concordkv.proto.etcdserverpb.MemberListResponse;
import io.concordkv.proto.etcdserverpb.MemberPromoteRequest;
import io.concordkv.proto.etcdserverpb.MemberPromoteResponse;
import io.concordkv.proto.etcdserverpb.MemberRemoveRequest;
import io.concordkv.proto.etcdserverpb.MemberRemoveResponse;
import io.concordkv.proto.etcdserverpb.MemberUpdateRequest;
import io.concordkv.proto.etcdserverpb.MemberUpdateResponse;
import io.concordkv.proto.v1.MembersGrpc;
import io.concordkv.proto.v1.ReplaceMembersRequest;
import io.concordkv.proto.v1.ReplaceMembersResponse;
import io.concordkv.proto.v1.Replacement;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The members of the cluster. The responses have no revision.
final class ClusterService {
  private static final MethodSpec<ReplaceMembersRequest, ReplaceMembersResponse> REPLACE =
      MethodSpec.writes(MembersGrpc.getReplaceMethod(), ROOT)
          .in(CLUSTER)
          .audits("member", "peer_urls", "learner");

  private final ClusterMembership membership;
  private final Supplier<ShardMap> map;

  ClusterService(ClusterMembership membership, Supplier<ShardMap> map) {
    this.map = map;
    this.membership = membership;
  }

  ServerServiceDefinition bind(ServiceBuilder service) {
    return service
        .unary(EtcdMethods.MEMBER_LIST, this::list)
        .unary(EtcdMethods.MEMBER_ADD, ClusterService::check, this::add)
        .unary(EtcdMethods.MEMBER_REMOVE, this::remove)
        .unary(EtcdMethods.MEMBER_UPDATE, this::update)
        .unary(EtcdMethods.MEMBER_PROMOTE, this::promote)
        .build();
  }

  /// Binds the methods that etcd does not have.
  ServerServiceDefinition bindOwn(ServiceBuilder service) {
    return service.unary(REPLACE, this::replace).build();
  }

  private void list(MemberListRequest request, UnaryCall<MemberListResponse> call) {
    membership.list(
        request.getLinearizable(),
        call.reply(answer ->
            MemberListResponse.newBuilder()
                .setHeader(AnswerHeaders.at(answer.header(), 0))
                .addAllMembers(
                    messages(answer.value())
                        .map(each ->
                            each.toBuilder()
                                .setDatacenter(map.get().sites().of(each.getID()))
                                .build())
                        .toList())
                .build()));
  }

  private static void check(MemberAddRequest request) {
    if (PeerUrls.problem(request.getPeerURLsList()) != null) {
      throw new ConcordException(ErrorCode.BAD_MEMBER_URLS);
    }
  }

  private void add(MemberAddRequest request, UnaryCall<MemberAddResponse> call) {
    check(request);
    membership.add(
        PeerUrls.sorted(request.getPeerURLsList()),
        memberType(request),
        call.reply(answer ->
            MemberAddResponse.newBuilder()
                .setHeader(AnswerHeaders.at(answer.header(), 0))
                .setMember(message(answer.value().member()))
                .addAllMembers(messages(answer.value().members()).toList())
                .build()));
  }

  private static MemberType memberType(MemberAddRequest request) {
    if (request.getIsWitness() && request.getIsLearner()) {
      throw new ConcordException(ErrorCode.WITNESS_IS_NO_LEARNER);
    }
    return request.getIsWitness()
        ? MemberType.WITNESS
        : request.getIsLearner() ? MemberType.LEARNER : MemberType.VOTER;
  }

  private void remove(MemberRemoveRequest request, UnaryCall<MemberRemoveResponse> call) {
    membership.remove(
        request.getID(),
        call.reply(answer ->
            MemberRemoveResponse.newBuilder()
                .setHeader(AnswerHeaders.at(answer.header(), 0))
                .addAllMembers(members(answer))
                .build()));
  }

  private void update(MemberUpdateRequest request, UnaryCall<MemberUpdateResponse> call) {
    membership.update(
        request.getID(),
        request.getPeerURLsList(),
        call.reply(answer ->
            MemberUpdateResponse.newBuilder()
                .setHeader(AnswerHeaders.at(answer.header(), 0))
                .addAllMembers(members(answer))
                .build()));
  }

  private void promote(MemberPromoteRequest request, UnaryCall<MemberPromoteResponse> call) {
    membership.promote(
        request.getID(),
        call.reply(answer ->
            MemberPromoteResponse.newBuilder()
                .setHeader(AnswerHeaders.at(answer.header(), 0))
                .addAllMembers(members(answer))
                .build()));
  }

  private void replace(ReplaceMembersRequest request, UnaryCall<ReplaceMembersResponse> call) {
    membership.replace(
        request.getReplacementsList().stream().map(ClusterService::succession).toList(),
        call.reply(answer ->
            ReplaceMembersResponse.newBuilder()
                .setHeader(AnswerHeaders.at(answer.header(), 0))
                .addAllSuccessors(messages(answer.value().successors()).toList())
                .addAllMembers(messages(answer.value().members()).toList())
                .build()));
  }

  private static Command.Succession succession(Replacement wanted) {
    boolean fresh = wanted.getPeerUrlsCount() > 0;
    if (fresh == (wanted.getLearner() != 0)) {
      throw new ConcordException(ErrorCode.BAD_REPLACEMENT);
    }
    if (fresh && PeerUrls.problem(wanted.getPeerUrlsList()) != null) {
      throw new ConcordException(ErrorCode.BAD_MEMBER_URLS);
    }
    return new Command.Succession(
        wanted.getMember(), wanted.getLearner(), PeerUrls.sorted(wanted.getPeerUrlsList()));
  }

  private static List<io.concordkv.proto.etcdserverpb.Member> members(Answer<List<Member>> answer) {
    return messages(answer.value()).toList();
  }

  static Stream<io.concordkv.proto.etcdserverpb.Member> messages(List<Member> members) {
    return members.stream().map(ClusterService::message);
  }

  private static io.concordkv.proto.etcdserverpb.Member message(Member member) {
    return io.concordkv.proto.etcdserverpb.Member.newBuilder()
        .setID(member.id())
        .setName(member.name())
        .addAllPeerURLs(member.peerUrls())
        .addAllClientURLs(member.clientUrls())
        .setIsLearner(member.learner())
        .setIsWitness(member.witness())
        .build();
  }
}
