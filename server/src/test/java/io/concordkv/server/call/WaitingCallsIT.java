package io.concordkv.server.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseRevokeRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.Event.EventType;
import io.concordkv.proto.v3lockpb.LockGrpc;
import io.concordkv.proto.v3lockpb.LockRequest;
import io.concordkv.proto.v3lockpb.LockResponse;
import io.concordkv.proto.v3lockpb.UnlockRequest;
import io.concordkv.server.LiveServer;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Clients that leave, and a server that stops, while calls wait for a lock.
final class WaitingCallsIT {
  private static final ByteString NAME = ByteString.copyFromUtf8("job");

  @TempDir Path directory;
  private LiveServer server;
  private ManagedChannel channel;

  /// All changes of keys.
  private final BlockingQueue<WatchResponse> changes = new LinkedBlockingQueue<>();

  @BeforeEach
  void open() throws InterruptedException {
    server = LiveServer.open(directory, NodeConfig.DEFAULT, UnaryOperator.identity());
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
    var zero = ByteString.copyFrom(new byte[1]);
    WatchGrpc.newStub(channel)
        .watch(new Changes())
        .onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(zero).setRangeEnd(zero))
                .build());
    assertThat(changes.take().getCreated()).isTrue();
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    server.close();
  }

  private final class Changes implements StreamObserver<WatchResponse> {
    @Override
    public void onNext(WatchResponse value) {
      changes.add(value);
    }

    @Override
    public void onError(Throwable t) {}

    @Override
    public void onCompleted() {}
  }

  private ListenableFuture<LockResponse> lock(long lease) {
    var granted =
        LeaseGrpc.newBlockingStub(channel)
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build());
    assertThat(granted.getID()).isEqualTo(lease);
    return LockGrpc.newFutureStub(channel)
        .lock(LockRequest.newBuilder().setName(NAME).setLease(lease).build());
  }

  private void expectChange(EventType type, String key) throws InterruptedException {
    var change = changes.poll(30, TimeUnit.SECONDS);
    assertThat(change).isNotNull();
    assertThat(change.getEvents(0).getType()).isEqualTo(type);
    assertThat(change.getEvents(0).getKv().getKey().toStringUtf8()).isEqualTo(key);
  }

  @Test
  void a_client_that_leaves_gives_up_its_place() throws Exception {
    assertThat(lock(1).get().getKey().toStringUtf8()).isEqualTo("job/1");
    expectChange(EventType.PUT, "job/1");
    var waiting = lock(2);
    expectChange(EventType.PUT, "job/2");
    assertThat(waiting.cancel(true)).isTrue();
    expectChange(EventType.DELETE, "job/2");
  }

  @Test
  void the_end_of_other_waits_gives_nobody_the_lock_before_its_release() throws Exception {
    var held = lock(1).get().getKey();
    expectChange(EventType.PUT, "job/1");
    var waiting = new ArrayList<ListenableFuture<LockResponse>>();
    for (int lease = 2; lease <= 5; lease++) {
      waiting.add(lock(lease));
      expectChange(EventType.PUT, "job/" + lease);
    }
    assertThat(waiting.get(2).cancel(true)).isTrue();
    expectChange(EventType.DELETE, "job/4");
    var revoke = LeaseRevokeRequest.newBuilder().setID(2).build();
    var _ = LeaseGrpc.newBlockingStub(channel).leaseRevoke(revoke);
    expectChange(EventType.DELETE, "job/2");

    for (var next : List.of(waiting.get(1), waiting.get(3))) {
      var unlock = UnlockRequest.newBuilder().setKey(held).build();
      long released = LockGrpc.newBlockingStub(channel).unlock(unlock).getHeader().getRevision();
      assertThat(next.get().getHeader().getRevision()).isGreaterThanOrEqualTo(released);
      held = next.get().getKey();
    }
    assertThatThrownBy(waiting.getFirst()::get).hasMessageContaining("session is expired");
  }

  @Test
  void waiting_calls_end_and_give_up_their_places_when_the_server_stops() throws Exception {
    assertThat(lock(1).get().getKey().toStringUtf8()).isEqualTo("job/1");
    var waiting = lock(2);
    expectChange(EventType.PUT, "job/1");
    expectChange(EventType.PUT, "job/2");
    server.close();
    assertThatThrownBy(waiting::get).hasMessageContaining("etcdserver: server stopped");
    server = LiveServer.open(directory, NodeConfig.DEFAULT, UnaryOperator.identity());
    var again = NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
    var left =
        KVGrpc.newBlockingStub(again)
            .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("job/2")).build());
    again.shutdownNow();
    assertThat(left.getCount()).isZero();
  }
}
