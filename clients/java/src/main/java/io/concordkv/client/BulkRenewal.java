package io.concordkv.client;

import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Renews many leases through one stream.
final class BulkRenewal extends ClientCall.Listener<LeaseKeepAliveResponse> {
  private final Map<Long, Long> ttls = new HashMap<>();
  private final CompletableFuture<Map<Long, Long>> result = new CompletableFuture<>();

  private BulkRenewal() {}

  static Map<Long, Long> run(
      MemberConnection member, String token, Collection<Long> ids, Duration timeout) {
    var options = CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
    var call = member.call(LeaseGrpc.getLeaseKeepAliveMethod(), options, true, token);
    var renewal = new BulkRenewal();
    call.start(renewal, new Metadata());
    call.request(Integer.MAX_VALUE);
    ids.forEach(id -> call.sendMessage(LeaseKeepAliveRequest.newBuilder().setID(id).build()));
    call.halfClose();
    return CallRouter.await(renewal.result);
  }

  @Override
  public void onMessage(LeaseKeepAliveResponse response) {
    ttls.put(response.getID(), response.getTTL());
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    result.complete(ttls);
  }
}
