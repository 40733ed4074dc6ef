package io.concordkv.edge.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.trace.CallTracer;
import io.concordkv.edge.wire.SlowCallRules;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.MemberType;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// A unary method over a real connection: statuses, limits and cancellation as clients see them.
final class UnaryMethodIT {
  private static final int LIMIT = 1000;

  /// Number of requests of the largest size that may be open.
  private static final int OPEN = 3;

  /// A request that is never responded.
  private static final PutRequest WAITING =
      PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("waiting")).build();

  private final BlockingQueue<Reply<PutResponse>> waiting = new LinkedBlockingQueue<>();
  private final List<Consumer<Boolean>> observers = new ArrayList<>();
  private final Server server = server(new LeaderRule(observers::add));
  private final ManagedChannel channel =
      NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  @Test
  void a_request_is_answered() {
    assertThat(stub().put(value(1))).isEqualTo(PutResponse.getDefaultInstance());
  }

  @Test
  void a_refusal_has_the_code_and_text_that_clients_know_and_no_detail() {
    refused(
        "INVALID_ARGUMENT: etcdserver: key is not provided",
        () -> stub().put(PutRequest.getDefaultInstance()));
  }

  @Test
  void a_fault_of_a_handler_ends_only_its_call() {
    var faulty = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("fault")).build();
    refused(
        "INTERNAL: concordkv: the call failed: see the log of the member",
        () -> stub().put(faulty));
    assertThat(stub().put(value(1))).isNotNull();
  }

  @Test
  void an_error_on_the_thread_of_a_step_ends_its_call() {
    var faulty = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("error")).build();
    refused(
        "INTERNAL: concordkv: the call failed: see the log of the member",
        () -> stub().put(faulty));
  }

  @Test
  void a_message_above_the_limit_is_refused_with_its_size() {
    assertThat(stub().put(value(LIMIT - 6))).isNotNull();
    refused(
        "RESOURCE_EXHAUSTED: grpc: received message larger than max (1001 vs. 1000)",
        () -> stub().put(value(LIMIT - 5)));
    refused(
        "RESOURCE_EXHAUSTED: grpc: received message larger than max (7006 vs. 1000)",
        () -> stub().put(value(7 * LIMIT)));
  }

  @Test
  void a_message_far_above_the_limit_is_cut_off_but_the_connection_lives() {
    assertThatThrownBy(() -> stub().put(value(8 * LIMIT)))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageStartingWith("RESOURCE_EXHAUSTED: ");
    assertThat(stub().put(value(1))).isNotNull();
  }

  @Test
  void an_unknown_method_and_an_unknown_service_are_told_apart() {
    refused(
        "UNIMPLEMENTED: unknown method Range for service etcdserverpb.KV",
        () -> stub().range(RangeRequest.getDefaultInstance()));
    refused(
        "UNIMPLEMENTED: unknown service etcdserverpb.Lease",
        () ->
            LeaseGrpc.newBlockingStub(channel).leaseGrant(LeaseGrantRequest.getDefaultInstance()));
  }

  @Test
  void a_call_that_requires_a_leader_is_refused_without_one() {
    var headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    var asking = stub().withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    refused("UNAVAILABLE: etcdserver: no leader", () -> asking.put(value(1)));
    assertThat(stub().put(value(1))).isNotNull();
    observers.forEach(observer -> observer.accept(true));
    assertThat(asking.put(value(1))).isNotNull();
  }

  @Test
  void the_node_learns_that_the_client_has_ended_its_call() throws InterruptedException {
    var call = KVGrpc.newFutureStub(channel).put(WAITING);
    var reply = waiting.take();
    var told = new CountDownLatch(1);
    reply.whenCancelled(told::countDown);
    assertThat(reply.cancelled()).isFalse();
    call.cancel(true);
    assertThat(told.await(30, TimeUnit.SECONDS)).isTrue();
    assertThat(reply.cancelled()).isTrue();

    var late = new CountDownLatch(1);
    reply.whenCancelled(late::countDown);
    assertThat(late.getCount()).isZero();
  }

  @Test
  void a_request_beyond_the_bound_is_refused_until_another_call_has_ended()
      throws InterruptedException {
    var calls = new ArrayList<Future<PutResponse>>();
    for (int i = 0; i < OPEN; i++) {
      calls.add(KVGrpc.newFutureStub(channel).put(WAITING));
    }
    for (int i = 1; i < OPEN; i++) {
      waiting.take();
    }
    var last = waiting.take();
    refused(
        "RESOURCE_EXHAUSTED: etcdserver: too many requests", () -> stub().put(value(LIMIT - 6)));
    var sent = new CountDownLatch(1);
    last.done(PutResponse.getDefaultInstance());
    last.whenSent(sent::countDown);
    assertThat(sent.await(30, TimeUnit.SECONDS)).isTrue();
    assertThat(stub().put(value(LIMIT - 6))).isNotNull();
    calls.forEach(call -> call.cancel(true));
  }

  @Test
  void the_node_learns_that_the_deadline_has_passed() throws InterruptedException {
    // On a busy machine the deadline may pass before the request has arrived.
    for (long millis = 100; waiting.isEmpty(); millis *= 2) {
      var late = stub().withDeadlineAfter(millis, TimeUnit.MILLISECONDS);
      assertThatThrownBy(() -> late.put(WAITING)).hasMessageStartingWith("DEADLINE_EXCEEDED");
    }
    var told = new CountDownLatch(1);
    var reply = waiting.take();
    reply.whenCancelled(told::countDown);
    assertThat(told.await(30, TimeUnit.SECONDS)).isTrue();
    assertThat(reply.cancelled()).isTrue();
  }

  private KVGrpc.KVBlockingStub stub() {
    return KVGrpc.newBlockingStub(channel);
  }

  private static void refused(String status, Runnable call) {
    assertThatThrownBy(call::run).isInstanceOf(StatusRuntimeException.class).hasMessage(status);
  }

  /// Returns a put with a value of `bytes` bytes.
  private static PutRequest value(int bytes) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("k"))
        .setValue(ByteString.copyFrom(new byte[bytes]))
        .build();
  }

  /// Other calls of the keyspace leave room for [#OPEN] requests.
  private static KeyspaceMemory memory() {
    var memory = new KeyspaceMemory(MemoryBudget.ofHeap(128 << 20), "default");
    long room = OPEN * (KeyspaceMemory.CALL_BYTES + 2 * LIMIT);
    memory.requests().open().charge(memory.requests().limitBytes() - room);
    return memory;
  }

  private Server server(LeaderRule rule) {
    var service =
        new ServiceBuilder(
                KVGrpc.SERVICE_NAME,
                rule,
                new MemberTypeRule(observer -> observer.accept(MemberType.VOTER)),
                new PermissionRule(_ -> {}, (_, _, next) -> next.run()),
                null,
                memory(),
                new SlowCalls(SlowCallRules.DEFAULT, CallObserver.NONE, CallTracer.OFF),
                LIMIT)
            .unary(EtcdMethods.PUT, this::put)
            .build();
    try {
      return NettyServerBuilder.forPort(0)
          .directExecutor()
          .addService(service)
          .maxInboundMessageSize(8 * LIMIT)
          .fallbackHandlerRegistry(new UnknownMethods(Set.of(KVGrpc.SERVICE_NAME)))
          .build()
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void put(PutRequest request, UnaryCall<PutResponse> call) {
    if (request.getKey().isEmpty()) {
      throw new ConcordException(ErrorCode.KEY_EMPTY, "a detail");
    } else if (request.getKey().toStringUtf8().equals("fault")) {
      throw new IllegalStateException("a fault of the handler");
    } else if (request.getKey().toStringUtf8().equals("error")) {
      call.attemptAside(() -> {
        throw new StackOverflowError("on purpose");
      });
      return;
    }
    if (request.equals(WAITING)) {
      waiting.add(call.reply(answer -> answer));
    } else {
      call.answer(PutResponse.getDefaultInstance());
    }
  }
}
