package io.concordkv.client;

import io.concordkv.proto.etcdserverpb.ClusterGrpc;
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
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Lists and changes the members of the cluster.
///
/// A failed call throws a [ClientException]. After [ClientException.OutcomeUnknown], a change may
/// have been applied: check the current state before you retry.
public final class ClusterClient {
  private final CallRouter calls;

  ClusterClient(CallRouter calls) {
    this.calls = calls;
  }

  /// Returns the members with their IDs and URLs.
  ///
  /// @param linearizable if false, one member responds from its own state, which may be stale but
  ///   needs no leader
  public MemberListResponse members(boolean linearizable) {
    return CallRouter.await(membersAsync(linearizable));
  }

  /// Lists the members without blocking. If the call fails, the future completes exceptionally.
  public CompletableFuture<MemberListResponse> membersAsync(boolean linearizable) {
    var request = MemberListRequest.newBuilder().setLinearizable(linearizable).build();
    return linearizable
        ? calls.read(ClusterGrpc.getMemberListMethod(), request)
        : calls.localRead(ClusterGrpc.getMemberListMethod(), request);
  }

  /// Adds a member. Start its node afterwards, with `--initial-cluster-state existing`.
  ///
  /// @param learner whether the member has no vote until it is promoted
  public MemberAddResponse add(List<String> peerUrls, boolean learner) {
    var request =
        MemberAddRequest.newBuilder().addAllPeerURLs(peerUrls).setIsLearner(learner).build();
    return calls.awaitWrite(ClusterGrpc.getMemberAddMethod(), request);
  }

  /// Adds a witness, which votes but stores no data. Start its node afterwards. etcd adds a full
  /// member instead: check the role in the response.
  public MemberAddResponse addWitness(List<String> peerUrls) {
    var request = MemberAddRequest.newBuilder().addAllPeerURLs(peerUrls).setIsWitness(true).build();
    return calls.awaitWrite(ClusterGrpc.getMemberAddMethod(), request);
  }

  /// Removes a member permanently. Neither its id nor its data can be used again.
  public MemberRemoveResponse remove(long member) {
    var request = MemberRemoveRequest.newBuilder().setID(member).build();
    return calls.awaitWrite(ClusterGrpc.getMemberRemoveMethod(), request);
  }

  /// Sets the addresses at which the other members reach a member.
  public MemberUpdateResponse update(long member, List<String> peerUrls) {
    var request = MemberUpdateRequest.newBuilder().setID(member).addAllPeerURLs(peerUrls).build();
    return calls.awaitWrite(ClusterGrpc.getMemberUpdateMethod(), request);
  }

  /// Promotes a learner that has caught up to a voter.
  public MemberPromoteResponse promote(long member) {
    var request = MemberPromoteRequest.newBuilder().setID(member).build();
    return calls.awaitWrite(ClusterGrpc.getMemberPromoteMethod(), request);
  }

  /// Replaces `member`, which is permanently lost, by a new member at `peerUrls` in one atomic
  /// change.
  public ReplaceMembersResponse replace(long member, List<String> peerUrls) {
    return replace(
        List.of(Replacement.newBuilder().setMember(member).addAllPeerUrls(peerUrls).build()));
  }

  /// Makes all replacements in one atomic change.
  public ReplaceMembersResponse replace(List<Replacement> replacements) {
    var request = ReplaceMembersRequest.newBuilder().addAllReplacements(replacements).build();
    return calls.awaitWrite(MembersGrpc.getReplaceMethod(), request);
  }
}
