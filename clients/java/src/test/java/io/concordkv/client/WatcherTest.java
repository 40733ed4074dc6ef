package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class WatcherTest {
  /// Registers each watch at revision 7, but late.
  private static final class SlowWatches extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> answers) {
      var created =
          WatchResponse.newBuilder()
              .setCreated(true)
              .setHeader(ResponseHeader.newBuilder().setRevision(7));
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {
          if (request.hasCreateRequest()) {
            CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS)
                .execute(() -> answers.onNext(created.build()));
          }
        }

        @Override
        public void onError(Throwable cancelled) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  /// The caller may write the key next. A watch that is registered after that would miss the
  /// change.
  @Test
  void a_watch_of_new_changes_is_registered_when_it_opens_even_after_the_call_timeout() {
    try (var member = new TestMember(0, new SlowWatches());
        var client =
            ConcordClient.open(
                ClientOptions.of(member.endpoint()).withCallTimeout(Duration.ofMillis(100)));
        var key = client.watch().key("k");
        var prefix = client.watch().prefix("k")) {
      assertThat(key.revision()).isEqualTo(8);
      assertThat(prefix.revision()).isEqualTo(8);
    }
  }

  /// The server accepts connections and never sends anything.
  @Test
  void closing_a_watcher_wakes_its_reader_at_any_time() throws Exception {
    var pool = Executors.newFixedThreadPool(1);
    try (var silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        var calls =
            new CallRouter(
                ClientOptions.of("127.0.0.1:" + silent.getLocalPort()), unchanged -> {})) {
      for (int i = 0; i < 2_000; i++) {
        var watcher = new Watcher(calls, WatchCreateRequest.getDefaultInstance(), List.of());
        var begun = new CountDownLatch(1);
        var reader =
            pool.submit(() -> {
              begun.countDown();
              return watcher.poll(Duration.ofSeconds(20));
            });
        begun.await();
        for (int spin = 0; spin < i % 500; spin++) {
          Thread.onSpinWait();
        }
        watcher.close();
        assertThatThrownBy(() -> reader.get(60, TimeUnit.SECONDS))
            .as("watcher %d", i)
            .hasCauseInstanceOf(ClientException.Rejected.class);
      }
    } finally {
      pool.shutdownNow();
    }
  }
}
