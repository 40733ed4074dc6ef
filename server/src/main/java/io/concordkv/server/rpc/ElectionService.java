package io.concordkv.server.rpc;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.call.WaitingCalls;
import io.concordkv.edge.coordination.ClientElection;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.proto.v3electionpb.CampaignRequest;
import io.concordkv.proto.v3electionpb.CampaignResponse;
import io.concordkv.proto.v3electionpb.LeaderRequest;
import io.concordkv.proto.v3electionpb.LeaderResponse;
import io.concordkv.proto.v3electionpb.ProclaimRequest;
import io.concordkv.proto.v3electionpb.ProclaimResponse;
import io.concordkv.proto.v3electionpb.ResignRequest;
import io.concordkv.proto.v3electionpb.ResignResponse;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;

/// Elections among clients. [ClientElection] describes them.
final class ElectionService {
  private static final Status NO_LEADER_FIELD =
      Status.UNKNOWN.withDescription("\"leader\" field must be provided");

  private final WaitingCalls calls;

  ElectionService(WaitingCalls calls) {
    this.calls = calls;
  }

  ServerServiceDefinition bind(ServiceBuilder service) {
    return service
        .unary(EtcdMethods.CAMPAIGN, this::campaign)
        .unary(EtcdMethods.PROCLAIM, this::proclaim)
        .unary(EtcdMethods.LEADER, this::leader)
        .unary(EtcdMethods.RESIGN, this::resign)
        .stream(
            EtcdMethods.OBSERVE, (call, headers) -> new ObserveCall(call, headers, calls).begin())
        .build();
  }

  private void campaign(CampaignRequest request, UnaryCall<CampaignResponse> call) {
    calls.run(
        call,
        requests ->
            new ClientElection(requests, request.getName())
                .campaign(request.getLease(), request.getValue()));
  }

  private void proclaim(ProclaimRequest request, UnaryCall<ProclaimResponse> call) {
    if (!request.hasLeader()) {
      call.fail(NO_LEADER_FIELD);
      return;
    }
    calls.run(
        call,
        requests ->
            ProclaimResponse.newBuilder()
                .setHeader(
                    ClientElection.proclaim(requests, request.getLeader(), request.getValue()))
                .build());
  }

  private void leader(LeaderRequest request, UnaryCall<LeaderResponse> call) {
    calls.run(call, requests -> new ClientElection(requests, request.getName()).leader());
  }

  private void resign(ResignRequest request, UnaryCall<ResignResponse> call) {
    if (!request.hasLeader()) {
      call.fail(NO_LEADER_FIELD);
      return;
    }
    calls.run(
        call,
        requests ->
            ResignResponse.newBuilder()
                .setHeader(ClientElection.resign(requests, request.getLeader()))
                .build());
  }
}
