package io.concordkv.server.rpc;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.edge.call.PacedCall;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.call.WaitingCalls;
import io.concordkv.edge.coordination.CallerRequests;
import io.concordkv.edge.coordination.ClientElection;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.v3electionpb.LeaderRequest;
import io.concordkv.proto.v3electionpb.LeaderResponse;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.StatusException;

/// A stream of the leaders of an election. While the client does not read, no further changes are
/// read for it.
final class ObserveCall extends PacedCall<LeaderRequest, LeaderResponse> {
  private final CallerRequests requests;
  private final MemoryAccount memory;

  ObserveCall(
      ServerCall<ReceivedMessage<LeaderRequest>, LeaderResponse> call,
      Metadata headers,
      WaitingCalls calls) {
    super(call, headers, calls.streams());
    requests = calls.requests(headers, call.getAttributes());
    memory = calls.memory();
  }

  @Override
  protected void received(LeaderRequest request) {
    open();
    start(() -> {
      try {
        new ClientElection(requests, request.getName()).observe(this::changed);
      } catch (StatusException e) {
        end(WaitingCalls.unknown(e));
      }
    });
  }

  private void changed(LeaderResponse leader) {
    long bytes = leader.getSerializedSize();
    try (var unsent = memory.open()) {
      if (bytes <= KeyspaceMemory.STREAM_BYTES || unsent.tryAdd(bytes)) {
        sendPaced(leader);
      } else {
        end(ErrorStatuses.of(memory.refusal(bytes)));
      }
    } catch (StatusException e) {
      end(e.getStatus());
    }
  }

  @Override
  public boolean followsMoves() {
    return true;
  }

  @Override
  protected void ended() {
    super.ended();
    requests.end(ErrorStatuses.of(ErrorCode.CANCELED));
  }
}
