package io.concordkv.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeResponse;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.tls.TlsSettings;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// The load program at a cluster that fails or refuses it.
class ExistingClusterTest {
  private final List<Server> members = new ArrayList<>();
  private final AtomicInteger deletions = new AtomicInteger();
  private volatile boolean readOnly;

  private final class EmptyStore extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> response) {
      response.onNext(RangeResponse.getDefaultInstance());
      response.onCompleted();
    }

    @Override
    public void deleteRange(
        DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> response) {
      if (readOnly) {
        response.onError(Status.PERMISSION_DENIED.asException());
      } else {
        deletions.incrementAndGet();
        response.onNext(DeleteRangeResponse.getDefaultInstance());
        response.onCompleted();
      }
    }
  }

  private ExistingCluster open() throws IOException {
    var endpoints = new ArrayList<URI>();
    for (int i = 0; i < 2; i++) {
      var address = new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0);
      members.add(
          NettyServerBuilder.forAddress(address).addService(new EmptyStore()).build().start());
      endpoints.add(URI.create("http://127.0.0.1:" + members.getLast().getPort()));
    }
    return ExistingCluster.open(
        new ExistingCluster.Address("ours", endpoints, TlsSettings.DEFAULT, ""), "bench/");
  }

  @AfterEach
  void stop() {
    members.forEach(Server::shutdownNow);
  }

  @Test
  void another_member_deletes_the_keys_if_the_first_one_is_down() throws Exception {
    var cluster = open();
    members.getFirst().shutdownNow().awaitTermination();
    deletions.set(0);
    cluster.close();
    assertThat(deletions).hasValue(1);

    members.getLast().shutdownNow().awaitTermination();
    assertThatThrownBy(cluster::close).hasMessageContaining("concord del --prefix bench/");
  }

  @Test
  void a_user_that_may_only_read_is_refused_at_the_start() {
    readOnly = true;
    assertThatThrownBy(this::open).hasMessageContaining("may read and write bench/");
  }

  @Test
  void calls_that_fail_at_once_do_not_recurse() throws Exception {
    try (var channels = open().connect(1)) {
      for (int member = 0; member < channels.count(); member++) {
        channels.get(member).shutdownNow();
      }
      var depths = new ArrayList<Integer>();
      var sent = new CompletableFuture<List<Integer>>();
      var calls =
          new UnaryCalls(
              channels,
              1,
              KVGrpc.getRangeMethod(),
              () -> {
                depths.add(new Throwable().getStackTrace().length);
                if (depths.size() == 5) {
                  sent.complete(depths);
                }
                return new byte[0];
              });
      channels.run(calls.load(new AnswerCounter()).limit(5)::start);
      assertThat(sent.get().getLast()).isEqualTo(depths.get(1));
    }
  }
}
