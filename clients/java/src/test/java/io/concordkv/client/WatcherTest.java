package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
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

  /// Registers each watch at revision 7. The test sends the events.
  private static final class ScriptedWatches extends WatchGrpc.WatchImplBase {
    record Call(long start, StreamObserver<WatchResponse> answers, CountDownLatch ended) {
      void send(long revision, int bytes) {
        var pair =
            KeyValue.newBuilder()
                .setModRevision(revision)
                .setValue(ByteString.copyFrom(new byte[bytes]));
        var message = WatchResponse.newBuilder().addEvents(Event.newBuilder().setKv(pair));
        answers.onNext(message.setHeader(ResponseHeader.newBuilder().setRevision(7)).build());
      }
    }

    final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();

    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> answers) {
      var ended = new CountDownLatch(1);
      ((ServerCallStreamObserver<?>) answers).setOnCancelHandler(ended::countDown);
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {
          if (request.hasCreateRequest()) {
            var header = ResponseHeader.newBuilder().setRevision(7);
            answers.onNext(WatchResponse.newBuilder().setCreated(true).setHeader(header).build());
            calls.add(new Call(request.getCreateRequest().getStartRevision(), answers, ended));
          }
        }

        @Override
        public void onError(Throwable cancelled) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  private static long nextRevision(Watcher watcher) throws InterruptedException {
    return watcher.next().getEvents(0).getKv().getModRevision();
  }

  @Test
  void a_watch_resumes_without_its_reader_and_its_cursor_stays_before_unread_events()
      throws InterruptedException {
    var watches = new ScriptedWatches();
    try (var member = new TestMember(0, watches);
        var client = ConcordClient.open(member.endpoint())) {
      var watcher = client.watch().key("k");
      var first = watches.calls.take();
      first.send(8, 1);
      first.send(9, 1);
      first.answers.onError(Status.UNAVAILABLE.asRuntimeException());

      assertThat(watches.calls.take().start).isEqualTo(10);
      assertThat(watcher.cursorText()).isEqualTo("7");
      assertThat(nextRevision(watcher)).isEqualTo(8);
      watcher.close();
      assertThat(watcher.cursorText()).isEqualTo("8");
    }
  }

  @Test
  void a_watch_pauses_at_4_mib_and_resumes_when_its_reader_has_caught_up()
      throws InterruptedException {
    var watches = new ScriptedWatches();
    try (var member = new TestMember(0, watches);
        var client = ConcordClient.open(member.endpoint());
        var watcher = client.watch().key("k")) {
      var first = watches.calls.take();
      LongStream.range(8, 13).forEach(revision -> first.send(revision, 1 << 20));
      first.ended.await();

      for (long revision = 8; revision < 11; revision++) {
        assertThat(nextRevision(watcher)).isEqualTo(revision);
      }
      assertThat(watches.calls.take().start).isEqualTo(12);
    }
  }

  @Test
  void a_rejection_follows_the_unread_events_and_the_next_read_tries_again()
      throws InterruptedException {
    var watches = new ScriptedWatches();
    try (var member = new TestMember(0, watches);
        var client = ConcordClient.open(member.endpoint());
        var watcher = client.watch().key("k")) {
      var first = watches.calls.take();
      first.send(8, 1);
      first.answers.onError(Status.PERMISSION_DENIED.asRuntimeException());

      assertThat(nextRevision(watcher)).isEqualTo(8);
      assertThatThrownBy(watcher::next).isInstanceOf(ClientException.Rejected.class);
      assertThat(watcher.poll(Duration.ZERO)).isNull();
      assertThat(watches.calls.take().start).isEqualTo(9);
    }
  }

  @Test
  void a_forgotten_watcher_ends_its_stream() throws InterruptedException {
    var watches = new ScriptedWatches();
    try (var member = new TestMember(0, watches);
        var client = ConcordClient.open(member.endpoint())) {
      client.watch().key("k");
      var call = watches.calls.take();
      while (!call.ended.await(200, TimeUnit.MILLISECONDS)) {
        System.gc();
      }
    }
  }

  @Test
  void closing_the_client_ends_its_watches() {
    try (var member = new TestMember(0, new ScriptedWatches())) {
      var client = ConcordClient.open(member.endpoint());
      var watcher = client.watch().key("k");
      client.close();
      assertThatThrownBy(() -> watcher.poll(Duration.ZERO)).hasMessage("the client is closed");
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
        var watcher = new Watcher(calls, WatchCreateRequest.getDefaultInstance(), List.of(), null);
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
