package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.StatusRequest;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The errors that clients receive from a stopping server.
final class StopIT {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  @TempDir Path directory;

  @Test
  void stopping_fails_pending_calls_with_unavailable() {
    var live = LiveServer.withoutQuorum(directory, StopIT::impatient);
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", live.port()).usePlaintext().build();
    try (live) {
      var kv = KVGrpc.newFutureStub(channel);
      var waiting = new ArrayList<ListenableFuture<?>>();
      for (int i = 0; i < 10; i++) {
        waiting.add(kv.put(PutRequest.newBuilder().setKey(KEY).build()));
        waiting.add(kv.range(RangeRequest.newBuilder().setKey(KEY).build()));
      }
      // The server processes the calls of a connection in order: both are pending at this point.
      var status =
          MaintenanceGrpc.newBlockingStub(channel).status(StatusRequest.getDefaultInstance());
      assertThat(status.getLeader()).isZero();
      assertThat(waiting).noneMatch(ListenableFuture::isDone);
      live.close();
      for (var call : waiting) {
        assertThatThrownBy(() -> call.get(60, TimeUnit.SECONDS))
            .hasMessageContaining("UNAVAILABLE: etcdserver: server stopped");
      }
    } finally {
      channel.shutdownNow();
    }
  }

  /// Shortens the time limit for pending calls.
  private static ServerConfig.Builder impatient(ServerConfig.Builder config) {
    return config.drain(Duration.ofMillis(50));
  }
}
