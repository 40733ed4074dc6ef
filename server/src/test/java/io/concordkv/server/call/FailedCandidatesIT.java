package io.concordkv.server.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.call.WaitingCalls;
import io.concordkv.edge.coordination.CallerRequests;
import io.concordkv.edge.coordination.CandidateRegistry;
import io.concordkv.edge.coordination.ClientElection;
import io.concordkv.edge.coordination.ClientLock;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseRevokeRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.v3lockpb.LockGrpc;
import io.concordkv.proto.v3lockpb.LockRequest;
import io.concordkv.server.LiveServer;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ServerCalls;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A lock whose inner requests reach a server through scripted faults. Other callers use the server
/// directly, as those of another member do.
final class FailedCandidatesIT {
  private static final ByteString NAME = ByteString.copyFromUtf8("job");
  private static final long HOLDER = 1;
  private static final long WAITER = 2;

  private LiveServer server;
  private ManagedChannel channel;
  private final MemoryAccount memory = MemoryBudget.ofHeap(1 << 30).account(MemoryUse.WATCHES, "");

  private volatile @Nullable ErrorCode deletionFault;
  private volatile Runnable afterPut = () -> {};
  private volatile Supplier<ErrorCode> watchFault = () -> ErrorCode.NO_LEADER;
  private final Queue<ErrorCode> readFaults = new ConcurrentLinkedQueue<>();
  private CallerRequests requests;

  @BeforeEach
  void open(@TempDir Path directory) {
    server = LiveServer.open(directory, NodeConfig.DEFAULT, UnaryOperator.identity());
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
    for (long lease : List.of(HOLDER, WAITER)) {
      var _ =
          LeaseGrpc.newBlockingStub(channel)
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build());
    }
    var kv =
        ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
            .addMethod(KVGrpc.getRangeMethod(), handler(this::range))
            .addMethod(KVGrpc.getTxnMethod(), handler(this::txn));
    var watch =
        ServerServiceDefinition.builder(WatchGrpc.SERVICE_NAME)
            .addMethod(
                WatchGrpc.getWatchMethod(),
                (call, _) -> {
                  call.close(ErrorStatuses.of(watchFault.get()), new Metadata());
                  return new ServerCall.Listener<>() {};
                });
    var methods = new LocalMethods(List.of(kv.build(), watch.build()));
    requests =
        new CallerRequests(
            new CandidateRegistry(_ -> methods, memory),
            new Metadata(),
            Attributes.EMPTY,
            Context.ROOT);
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    server.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"TOO_MANY_REQUESTS", "TIMEOUT", "STOPPED", "CORRUPT"})
  void a_failed_deletion_is_repeated_and_counts_as_memory_until_then(ErrorCode fault) {
    lockDirectly(HOLDER);
    deletionFault = fault;

    assertThatThrownBy(this::lock).hasMessageContaining("no leader");

    assertThat(memory.heldBytes()).isPositive();
    assertThat(keysAfterCleanup()).containsExactly("job/1");
  }

  @Test
  void a_late_deletion_spares_the_key_with_which_a_repeated_call_has_won() {
    lockDirectly(HOLDER);
    deletionFault = ErrorCode.TIMEOUT;
    assertThatThrownBy(this::lock).hasMessageContaining("no leader");

    revoke(HOLDER);
    lockDirectly(WAITER);

    assertThat(keysAfterCleanup()).containsExactly("job/2");
  }

  @Test
  void a_caller_that_leaves_during_its_write_does_not_become_the_owner() {
    afterPut = () -> requests.end(Status.CANCELLED);

    assertThatThrownBy(this::lock).hasMessageContaining("CANCELLED");

    assertThat(keysAfterCleanup()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_holder_keeps_the_lock_if_its_repeated_call_fails(boolean leaves) {
    lockDirectly(WAITER);
    afterPut = leaves ? () -> requests.end(Status.CANCELLED) : () -> raise(ErrorCode.TIMEOUT);

    assertThatThrownBy(this::lock).isInstanceOf(StatusException.class);

    assertThat(keysAfterCleanup()).containsExactly("job/2");
  }

  @Test
  void a_waiter_whose_write_has_an_unknown_outcome_leaves_no_key() {
    lockDirectly(HOLDER);
    afterPut = () -> raise(ErrorCode.TIMEOUT);

    assertThatThrownBy(this::lock).hasMessageContaining("timed out");

    assertThat(keysAfterCleanup()).containsExactly("job/1");
  }

  @Test
  void overload_refuses_only_the_first_request_and_keeps_its_code() throws StatusException {
    lockDirectly(HOLDER);
    readFaults.add(ErrorCode.TOO_MANY_REQUESTS);
    assertThatThrownBy(this::lock)
        .isInstanceOfSatisfying(
            StatusException.class,
            e ->
                assertThat(WaitingCalls.unknown(e).getCode())
                    .isEqualTo(Status.Code.RESOURCE_EXHAUSTED));
    afterPut =
        () -> {
          readFaults.add(ErrorCode.TOO_MANY_REQUESTS);
          revoke(HOLDER);
        };

    lock();

    assertThat(keysAfterCleanup()).containsExactly("job/2");
  }

  @Test
  void a_candidate_whose_lease_ends_during_the_wait_is_not_elected() {
    lockDirectly(HOLDER);
    watchFault =
        () -> {
          revoke(WAITER);
          revoke(HOLDER);
          return ErrorCode.STOPPED;
        };

    assertThatThrownBy(() -> new ClientElection(requests, NAME).campaign(WAITER, NAME))
        .hasMessageContaining("session is expired");
  }

  private void lock() throws StatusException {
    var _ = new ClientLock(requests, NAME).lock(WAITER);
  }

  private void lockDirectly(long lease) {
    var _ =
        LockGrpc.newBlockingStub(channel)
            .lock(LockRequest.newBuilder().setName(NAME).setLease(lease).build());
  }

  private void revoke(long lease) {
    var _ =
        LeaseGrpc.newBlockingStub(channel)
            .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  private List<String> keysAfterCleanup() {
    deletionFault = null;
    for (int poll = 0; poll < 6000 && memory.heldBytes() > 0; poll++) {
      LockSupport.parkNanos(10_000_000);
    }
    assertThat(memory.heldBytes()).isZero();
    var all = RangeRequest.newBuilder().setKey(NAME).setRangeEnd(ByteString.copyFromUtf8("job0"));
    return range(all.build()).getKvsList().stream()
        .map(pair -> pair.getKey().toStringUtf8())
        .toList();
  }

  private RangeResponse range(RangeRequest request) {
    raise(readFaults.poll());
    return KVGrpc.newBlockingStub(channel).range(request);
  }

  private TxnResponse txn(TxnRequest request) {
    boolean puts = request.getSuccess(0).hasRequestPut();
    raise(puts ? null : deletionFault);
    var response = KVGrpc.newBlockingStub(channel).txn(request);
    if (puts) {
      afterPut.run();
    }
    return response;
  }

  private static void raise(@Nullable ErrorCode fault) {
    if (fault != null) {
      throw ErrorStatuses.of(fault).asRuntimeException();
    }
  }

  private static <Q, A> ServerCallHandler<Q, A> handler(Function<Q, A> method) {
    return ServerCalls.asyncUnaryCall((request, responses) -> {
      try {
        responses.onNext(method.apply(request));
        responses.onCompleted();
      } catch (StatusRuntimeException e) {
        responses.onError(e);
      }
    });
  }
}
