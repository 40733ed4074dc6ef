package io.concordkv.server.rpc;

import io.concordkv.base.ErrorCode;
import io.concordkv.proto.v3electionpb.LeaderRequest;
import io.concordkv.proto.v3electionpb.LeaderResponse;
import io.concordkv.server.call.LongCall;
import io.concordkv.server.call.ReceivedMessage;
import io.concordkv.server.call.WaitingCalls;
import io.concordkv.server.coordination.CallerRequests;
import io.concordkv.server.coordination.ClientElection;
import io.concordkv.server.wire.ErrorStatuses;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.StatusException;
import java.util.concurrent.Semaphore;

/// A stream of the leaders of an election. While the client does not read, no further changes are
/// read for it.
final class ObserveCall extends LongCall<LeaderRequest, LeaderResponse> {
  private final CallerRequests requests;
  private final Semaphore ready = new Semaphore(0);
  private volatile boolean ended;

  ObserveCall(
      ServerCall<ReceivedMessage<LeaderRequest>, LeaderResponse> call,
      Metadata headers,
      WaitingCalls calls) {
    super(call, headers, calls.streams());
    requests = calls.requests(headers, call.getAttributes());
  }

  @Override
  protected void received(LeaderRequest request) {
    open();
    var _ =
        Thread.startVirtualThread(() -> {
          try {
            new ClientElection(requests, request.getName()).observe(this::changed);
          } catch (StatusException e) {
            end(WaitingCalls.unknown(e));
          }
        });
  }

  private void changed(LeaderResponse leader) {
    while (!call().isReady() && !ended) {
      ready.acquireUninterruptibly();
    }
    boolean _ = send(leader);
  }

  @Override
  public void onReady() {
    ready.release();
  }

  @Override
  public void onCancel() {
    end(ErrorStatuses.of(ErrorCode.CANCELED));
  }

  @Override
  protected void ended() {
    ended = true;
    requests.end(ErrorStatuses.of(ErrorCode.CANCELED));
    ready.release();
  }
}
