package io.concordkv.server.rpc;

import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.call.WaitingCalls;
import io.concordkv.edge.coordination.ClientLock;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.proto.v3lockpb.LockRequest;
import io.concordkv.proto.v3lockpb.LockResponse;
import io.concordkv.proto.v3lockpb.UnlockRequest;
import io.concordkv.proto.v3lockpb.UnlockResponse;
import io.grpc.ServerServiceDefinition;

/// Locks among clients. [ClientLock] describes them.
final class LockService {
  private final WaitingCalls calls;

  LockService(WaitingCalls calls) {
    this.calls = calls;
  }

  ServerServiceDefinition bind(ServiceBuilder service) {
    return service
        .unary(EtcdMethods.LOCK, this::lock)
        .unary(EtcdMethods.UNLOCK, this::unlock)
        .build();
  }

  private void lock(LockRequest request, UnaryCall<LockResponse> call) {
    calls.run(
        call, requests -> new ClientLock(requests, request.getName()).lock(request.getLease()));
  }

  private void unlock(UnlockRequest request, UnaryCall<UnlockResponse> call) {
    calls.run(
        call,
        requests ->
            UnlockResponse.newBuilder()
                .setHeader(ClientLock.unlock(requests, request.getKey()))
                .build());
  }
}
