package io.concordkv.server.rpc;

import static io.concordkv.edge.auth.CallPermission.CONTENT;
import static io.concordkv.edge.auth.CallPermission.ROOT;
import static io.concordkv.edge.spec.MethodScope.CLUSTER;
import static io.concordkv.edge.spec.MethodTrait.CHECKS_KEYS;
import static io.concordkv.edge.spec.MethodTrait.NAMES_KEYSPACES;
import static io.concordkv.edge.spec.MethodTrait.RELEASES;
import static io.concordkv.edge.spec.MethodTrait.RESERVES_ANSWER;
import static io.concordkv.edge.spec.MethodTrait.WAITS;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.edge.call.CallCredentials;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.sharded.ShardedCalls;
import io.concordkv.edge.sharded.SnapshotRead;
import io.concordkv.edge.sharded.SplitRetries;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.store.KeyspaceCalls;
import io.concordkv.edge.store.LockedRead;
import io.concordkv.edge.store.NeededPermission;
import io.concordkv.edge.store.PointRead;
import io.concordkv.edge.store.StoreGateway;
import io.concordkv.edge.wire.IdempotencyHeaders;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.node.access.AccessControl;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.cut.ConsistentCuts;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.IdentifyRequest;
import io.concordkv.proto.v1.IdentifyResponse;
import io.concordkv.proto.v1.ListTransactionsRequest;
import io.concordkv.proto.v1.ListTransactionsResponse;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.LockResponse;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.ReleaseRequest;
import io.concordkv.proto.v1.ReleaseResponse;
import io.concordkv.proto.v1.SnapshotReadRequest;
import io.concordkv.proto.v1.SnapshotReadResponse;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchRangeRequest;
import io.concordkv.proto.v1.WatchRangeResponse;
import io.concordkv.proto.v1.WatchesRequest;
import io.concordkv.proto.v1.WatchesResponse;
import io.concordkv.server.plugin.CommitValidation;
import io.grpc.Context;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Reads and commits over several keyspaces.
final class StoreService {
  /// Each keyspace checks the user of its part, also in the following methods.
  private static final MethodSpec<ReadRequest, ReadResponse> READ =
      MethodSpec.reads(StoreGrpc.getReadMethod(), CONTENT)
          .that(CHECKS_KEYS, NAMES_KEYSPACES, RESERVES_ANSWER);

  private static final MethodSpec<SnapshotReadRequest, SnapshotReadResponse> SNAPSHOT =
      MethodSpec.reads(StoreGrpc.getSnapshotMethod(), CONTENT).that(CHECKS_KEYS, RESERVES_ANSWER);

  private static final MethodSpec<CommitRequest, CommitResponse> COMMIT =
      MethodSpec.writes(StoreGrpc.getCommitMethod(), CONTENT)
          .that(CHECKS_KEYS, NAMES_KEYSPACES)
          .audits("version");

  private static final MethodSpec<CommitRequest, CommitResponse> KEYED_COMMIT =
      MethodSpec.writes(StoreGrpc.getKeyedCommitMethod(), CONTENT)
          .that(CHECKS_KEYS, NAMES_KEYSPACES)
          .audits("version");

  private static final MethodSpec<WatchRangeRequest, WatchRangeResponse> WATCH =
      MethodSpec.reads(StoreGrpc.getWatchMethod(), CONTENT)
          .that(CHECKS_KEYS, NAMES_KEYSPACES, WAITS);

  private static final MethodSpec<WatchesRequest, WatchesResponse> WATCHES =
      MethodSpec.reads(StoreGrpc.getWatchesMethod(), CONTENT).that(CHECKS_KEYS, WAITS).at();

  private static final MethodSpec<LockRequest, LockResponse> LOCK =
      MethodSpec.writes(StoreGrpc.getLockMethod(), CONTENT)
          .that(CHECKS_KEYS, NAMES_KEYSPACES, RESERVES_ANSWER);

  private static final MethodSpec<ReleaseRequest, ReleaseResponse> RELEASE =
      MethodSpec.writes(StoreGrpc.getReleaseMethod(), CONTENT).that(RELEASES, CHECKS_KEYS);

  /// It shows keys of all keyspaces.
  private static final MethodSpec<ListTransactionsRequest, ListTransactionsResponse>
      LIST_TRANSACTIONS = MethodSpec.reads(StoreGrpc.getListTransactionsMethod(), ROOT).in(CLUSTER);

  /// Members call it for each other.
  private static final MethodSpec<IdentifyRequest, IdentifyResponse> IDENTIFY =
      MethodSpec.reads(StoreGrpc.getIdentifyMethod(), CONTENT).that(CHECKS_KEYS).at();

  /// The time limit of a commit without a deadline.
  private static final long COMMIT_MILLIS = 10_000;

  /// Size of a response from which a separate thread encodes it.
  private static final int LARGE_BYTES = 128 << 10;

  private final StoreGateway gateway;
  private final ConsistentCuts cuts;
  private final CommitValidation validation;
  private final AccessControl access;
  private final RequestLimits limits;
  private final OpenStreams streams;
  private final MemoryAccount watches;
  private final String keyspace;

  /// @param keyspace the keyspace whose services include this one, or empty for the default one
  StoreService(
      StoreGateway gateway,
      ConsistentCuts cuts,
      CommitValidation validation,
      AccessControl access,
      RequestLimits limits,
      OpenStreams streams,
      KeyspaceMemory memory,
      String keyspace) {
    this.gateway = gateway;
    this.cuts = cuts;
    this.validation = validation;
    this.streams = streams;
    watches = memory.watches();
    this.access = access;
    this.limits = limits;
    this.keyspace = keyspace.isEmpty() ? KeyspaceSelector.DEFAULT : keyspace;
  }

  ServerServiceDefinition bind(ServiceBuilder service) {
    return service.unary(READ, this::read).unary(COMMIT, this::commit).stream(
            WATCH,
            (call, headers) ->
                new RangeWatchCall(call, headers, streams, gateway, watches, keyspace).begin())
        .stream(
            WATCHES,
            (call, headers) ->
                new SharedWatchesCall(call, headers, streams, gateway, keyspace).begin())
        .unary(KEYED_COMMIT, this::commit)
        .unary(SNAPSHOT, this::snapshot)
        .unary(LOCK, this::lock)
        .unary(RELEASE, this::release)
        .unary(LIST_TRANSACTIONS, this::list)
        .unary(IDENTIFY, this::identify)
        .build();
  }

  private KeyspaceCalls calls(UnaryCall<?> call) {
    return new KeyspaceCalls(
        gateway.methods(), keyspace, call.headers(), call.attributes(), call::fail);
  }

  private void explainDenial(UnaryCall<?> call, Supplier<List<NeededPermission>> needed) {
    var context = Context.current();
    call.explainDenial(denial -> {
      var previous = context.attach();
      try {
        return gateway.explain(denial, needed, calls(call));
      } finally {
        context.detach(previous);
      }
    });
  }

  private void read(ReadRequest request, UnaryCall<ReadResponse> call) {
    explainDenial(call, () -> NeededPermission.of(request));
    read(request, call, call.assemble(), new SplitRetries(call));
  }

  private void read(
      ReadRequest request,
      UnaryCall<ReadResponse> call,
      AssembledAnswer memory,
      SplitRetries splits) {
    var context = Context.current();
    Consumer<Status> failed =
        status -> {
          if (memory.lacks() || SplitRetries.isRefusal(status)) {
            var _ =
                Thread.startVirtualThread(
                    context.wrap(() -> retry(request, call, memory, splits, status)));
          } else {
            call.fail(status);
          }
        };
    var calls =
        new KeyspaceCalls(gateway.methods(), keyspace, call.headers(), call.attributes(), failed);
    call.whenCancelled(calls::end);
    new PointRead(
            calls,
            gateway,
            request,
            limits.txnOperations(),
            memory,
            response -> {
              if (response.getSerializedSize() > LARGE_BYTES) {
                var _ = Thread.startVirtualThread(() -> call.answer(response));
              } else {
                call.answer(response);
              }
            },
            call::fail)
        .start();
  }

  private void retry(
      ReadRequest request,
      UnaryCall<ReadResponse> call,
      AssembledAnswer memory,
      SplitRetries splits,
      Status failure) {
    try {
      if (SplitRetries.isRefusal(failure)) {
        splits.await(failure);
      } else {
        memory.awaitRetry(failure);
      }
      read(request, call, memory, splits);
    } catch (StatusException e) {
      call.fail(e.getStatus());
    }
  }

  private void snapshot(SnapshotReadRequest request, UnaryCall<SnapshotReadResponse> call) {
    if (!gateway.methods().usersOf(keyspace).equals(KeyspaceSelector.DEFAULT)) {
      // The reads pass the same check again, in which a certificate may prove the cluster's root.
      CallCredentials.undoWithoutCertificates(call.headers());
    }
    var range = request.getRange();
    explainDenial(
        call, () -> List.of(NeededPermission.read("", range.getKey(), range.getRangeEnd())));
    var requests = new ShardedCalls(gateway.methods(), keyspace).of(call);
    var read =
        new SnapshotRead(
            requests, this::router, cuts, Duration.ofMillis(timeoutMillis()), call.assemble());
    call.attemptAside(() -> {
      try {
        call.answer(read.run(request));
      } catch (StatusException e) {
        call.fail(e.getStatus());
      }
    });
  }

  private ShardRouter router() {
    var shards = gateway.keyspaces().shards(keyspace);
    if (shards == null) {
      throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
    }
    return shards.router();
  }

  private void commit(CommitRequest request, UnaryCall<CommitResponse> call) {
    var key = IdempotencyHeaders.of(call.serverCall().getMethodDescriptor(), call.headers());
    explainDenial(call, () -> NeededPermission.of(request));
    validation.admit(
        request,
        failed ->
            new KeyspaceCalls(
                gateway.methods(), keyspace, call.headers(), call.attributes(), failed),
        call,
        () -> gateway.commit(request, key, calls(call), timeoutMillis(), call::reply));
  }

  /// The time for the current call: 80 % of what the client still has, so that it gets a response.
  private static long timeoutMillis() {
    var deadline = Context.current().getDeadline();
    return deadline == null
        ? COMMIT_MILLIS
        : Math.clamp(deadline.timeRemaining(TimeUnit.MILLISECONDS) * 4 / 5, 0, COMMIT_MILLIS);
  }

  private void lock(LockRequest request, UnaryCall<LockResponse> call) {
    explainDenial(call, () -> NeededPermission.of(request));
    // The locks remain if the read fails, so this must not fail the call.
    var reading =
        new LockedRead(
            gateway,
            failed ->
                new KeyspaceCalls(
                    gateway.methods(), keyspace, call.headers(), call.attributes(), failed),
            request.getReadsList(),
            limits.txnOperations(),
            call.assemble(),
            call::answer);
    gateway.lock(
        request,
        calls(call),
        timeoutMillis(),
        call.handle(rank -> {
          call.whenCancelled(reading::end);
          reading.start(rank);
        }));
  }

  private void release(ReleaseRequest request, UnaryCall<ReleaseResponse> call) {
    gateway.release(request, calls(call), () -> call.answer(ReleaseResponse.getDefaultInstance()));
  }

  private void list(ListTransactionsRequest request, UnaryCall<ListTransactionsResponse> call) {
    gateway.list(call::reply);
  }

  private void identify(IdentifyRequest request, UnaryCall<IdentifyResponse> call) {
    access.requireUser(
        call.handle(_ -> {}),
        () -> {
          var user = call.principal();
          call.answer(
              IdentifyResponse.newBuilder()
                  .setUser(user.name())
                  .setAuthRevision(user.revision())
                  .build());
        });
  }
}
