package io.concordkv.server.rpc;

import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.LeaseState;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrantResponse;
import io.concordkv.proto.etcdserverpb.LeaseLeasesRequest;
import io.concordkv.proto.etcdserverpb.LeaseLeasesResponse;
import io.concordkv.proto.etcdserverpb.LeaseRevokeRequest;
import io.concordkv.proto.etcdserverpb.LeaseRevokeResponse;
import io.concordkv.proto.etcdserverpb.LeaseStatus;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.grpc.ServerServiceDefinition;
import java.util.List;

/// The `Lease` service.
final class LeaseService {
  private final EtcdStore store;
  private final OpenStreams streams;

  LeaseService(EtcdStore store, OpenStreams streams) {
    this.store = store;
    this.streams = streams;
  }

  ServerServiceDefinition bind(ServiceBuilder service) {
    return service
        .unary(EtcdMethods.LEASE_GRANT, this::grant)
        .unary(EtcdMethods.LEASE_REVOKE, this::revoke)
        .stream(
            EtcdMethods.LEASE_KEEP_ALIVE,
            (call, headers) -> KeepAliveCall.start(call, headers, store, streams))
        .unary(EtcdMethods.LEASE_TIME_TO_LIVE, this::timeToLive)
        .unary(EtcdMethods.LEASE_LEASES, this::leases)
        .build();
  }

  private void grant(LeaseGrantRequest request, UnaryCall<LeaseGrantResponse> call) {
    store.grantLease(request.getID(), request.getTTL(), call.reply(LeaseService::granted));
  }

  private static LeaseGrantResponse granted(Answer<Result> answer) {
    var granted = (Result.Granted) answer.value();
    return LeaseGrantResponse.newBuilder()
        .setHeader(AnswerHeaders.at(answer.header(), granted.revision()))
        .setID(granted.id())
        .setTTL(granted.ttlSeconds())
        .build();
  }

  private void revoke(LeaseRevokeRequest request, UnaryCall<LeaseRevokeResponse> call) {
    store.write(new Mutation.RevokeLease(request.getID()), call.reply(LeaseService::revoked));
  }

  private static LeaseRevokeResponse revoked(Answer<Result> answer) {
    return LeaseRevokeResponse.newBuilder()
        .setHeader(AnswerHeaders.at(answer.header(), answer.value().revision()))
        .build();
  }

  private void timeToLive(LeaseTimeToLiveRequest request, UnaryCall<LeaseTimeToLiveResponse> call) {
    store.timeToLive(request.getID(), request.getKeys(), call.reply(LeaseService::state));
  }

  private static LeaseTimeToLiveResponse state(Answer<LeaseState> answer) {
    var state = answer.value();
    var response =
        LeaseTimeToLiveResponse.newBuilder()
            .setHeader(AnswerHeaders.of(answer.header()))
            .setID(state.id())
            .setTTL(state.ttlSeconds())
            .setGrantedTTL(state.grantedSeconds());
    state.keys().forEach(key -> response.addKeys(ByteStrings.of(key)));
    return response.build();
  }

  private void leases(LeaseLeasesRequest request, UnaryCall<LeaseLeasesResponse> call) {
    store.leases(call.reply(LeaseService::list));
  }

  private static LeaseLeasesResponse list(Answer<List<Long>> answer) {
    var response = LeaseLeasesResponse.newBuilder().setHeader(AnswerHeaders.of(answer.header()));
    answer.value().forEach(id -> response.addLeases(LeaseStatus.newBuilder().setID(id)));
    return response.build();
  }
}
