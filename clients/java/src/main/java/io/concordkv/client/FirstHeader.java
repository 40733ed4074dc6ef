package io.concordkv.client;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Takes the header of the first response to a watch. A member sends one even if it denies the
/// watch.
final class FirstHeader extends ClientCall.Listener<WatchResponse> {
  private final CompletableFuture<Optional<ResponseHeader>> header = new CompletableFuture<>();

  private FirstHeader() {}

  static Optional<ResponseHeader> of(MemberConnection member, Duration timeout) {
    var limit = CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
    var call = member.call(WatchGrpc.getWatchMethod(), limit, false, "");
    var listener = new FirstHeader();
    call.start(listener, new Metadata());
    try {
      call.request(1);
      var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFrom(new byte[1]));
      call.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
      return CallRouter.await(listener.header);
    } finally {
      call.cancel("only the header is needed", null);
    }
  }

  @Override
  public void onMessage(WatchResponse message) {
    header.complete(Optional.of(message.getHeader()).filter(each -> each.getClusterId() != 0));
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    header.complete(Optional.empty());
  }
}
