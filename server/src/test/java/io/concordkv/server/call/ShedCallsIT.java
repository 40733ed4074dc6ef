package io.concordkv.server.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.server.LiveServer;
import io.concordkv.server.recorded.HttpConversation;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The calls that the circuit breaker may cancel, as their clients see them.
final class ShedCallsIT {
  private static final ByteString KEY = ByteString.copyFromUtf8("a");

  /// A call whose client reads nothing until [#end()].
  private static final class Unread<Q, A> extends ClientCall.Listener<A> {
    private final ClientCall<Q, A> call;
    private final CompletableFuture<Boolean> begun = new CompletableFuture<>();
    private final CompletableFuture<Status> closed = new CompletableFuture<>();

    Unread(ManagedChannel channel, MethodDescriptor<Q, A> method, Q request) {
      call = channel.newCall(method, CallOptions.DEFAULT);
      call.start(this, new Metadata());
      call.sendMessage(request);
      call.halfClose();
      var _ = begun.join();
    }

    @Override
    public void onHeaders(Metadata headers) {
      begun.complete(true);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      begun.complete(true);
      closed.complete(status);
    }

    Status end() {
      call.request(Integer.MAX_VALUE);
      return closed.join();
    }
  }

  @Test
  @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void reads_and_watches_end_and_a_write_keeps_its_answer(@TempDir Path directory)
      throws IOException {
    try (var server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config)) {
      var channel =
          NettyChannelBuilder.forAddress("127.0.0.1", server.port())
              .usePlaintext()
              .flowControlWindow(64 << 10)
              .build();
      try {
        shed(server, channel);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static void shed(LiveServer server, ManagedChannel channel) throws IOException {
    var value = ByteString.copyFrom(new byte[1 << 20]);
    var _ =
        KVGrpc.newBlockingStub(channel)
            .put(PutRequest.newBuilder().setKey(KEY).setValue(value).build());
    var range = RangeRequest.newBuilder().setKey(KEY).build();
    var read = ReadRequest.newBuilder().addRanges(KeyRange.newBuilder().setKey(KEY)).build();
    var reads =
        List.<Unread<?, ?>>of(
            new Unread<>(channel, KVGrpc.getRangeMethod(), range),
            new Unread<>(channel, KVGrpc.getRangeStreamMethod(), range),
            new Unread<>(channel, StoreGrpc.getReadMethod(), read));
    var deletion = DeleteRangeRequest.newBuilder().setKey(KEY).setPrevKv(true).build();
    var write = new Unread<>(channel, KVGrpc.getDeleteRangeMethod(), deletion);
    var create = WatchRequest.newBuilder().setCreateRequest(WatchCreateRequest.newBuilder());
    var watch = new Unread<>(channel, WatchGrpc.getWatchMethod(), create.build());
    var json = "{\"create_request\":{\"key\":\"YQ==\"}}".getBytes(StandardCharsets.UTF_8);
    try (var http = HttpConversation.open(server.port(), "POST", "/v3/watch", Map.of(), json)) {
      assertThat(http.begin().line()).contains("created");
      // The first watch may not have its reservation yet.
      var breaker = server.node().memory().breaker();
      while (breaker.cancellations() < reads.size() + 2) {
        var _ = breaker.cancelAll();
      }
      assertThat(http.line()).contains("\"code\":14", "circuit breaker");
    }
    assertThat(reads).allMatch(each -> each.end().getCode() == Status.Code.RESOURCE_EXHAUSTED);
    assertThat(watch.end().getCode()).isIn(Status.Code.UNAVAILABLE, Status.Code.INTERNAL);
    assertThat(write.end().getCode()).isEqualTo(Status.Code.OK);
  }
}
