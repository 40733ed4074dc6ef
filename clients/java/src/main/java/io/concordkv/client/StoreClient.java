package io.concordkv.client;

import static io.concordkv.client.internal.transaction.TransactionRun.range;

import io.concordkv.client.internal.RawStoreCalls;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.transaction.AtomicAdds;
import io.concordkv.client.internal.transaction.StoreTransactions;
import io.concordkv.proto.v1.Add;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.ListTransactionsRequest;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.LockResponse;
import io.concordkv.proto.v1.OpenTransaction;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.ReleaseRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.TransactionRank;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Routes and resends the calls of the service `Store`.
final class StoreClient implements RawStoreCalls {
  /// The time after which a commit without a response is no longer sent again. Members remember an
  /// idempotency key for 15 minutes.
  static final Duration RESEND_LIMIT = Duration.ofMinutes(2);

  /// Maximum number of idempotency keys with which a single add is sent.
  private static final int MAX_ADD_ATTEMPTS = 10;

  private final CallRouter calls;

  /// The application's idempotency key for commits, or null if it has chosen none.
  private final @Nullable String key;

  StoreClient(CallRouter calls) {
    this(calls, null);
  }

  StoreClient(CallRouter calls, @Nullable String key) {
    this.calls = calls;
    this.key = key;
  }

  @Override
  public StoreClient withIdempotencyKey(String key) {
    return new StoreClient(calls, WriteKeys.checked(key));
  }

  /// Reads ranges of several keyspaces, all as of one point in time.
  @Override
  public ReadResponse read(ReadRequest request) {
    var first =
        request.getRangesList().stream()
            .limit(1)
            .map(range -> range.toBuilder().clearRangeEnd().build())
            .toList();
    return CallRouter.await(
        calls.readKeyspaces(
            StoreGrpc.getReadMethod(), request, calls.shards().leaderOfLast(first, calls)));
  }

  /// Commits writes to several keyspaces. Without a response, the client sends the commit again for
  /// up to 2 minutes: requests with one idempotency key take effect once.
  ///
  /// @param request without a key, it gets a new one
  /// @throws ClientException.OutcomeUnknown if there is still no response
  @Override
  public CommitResponse commit(CommitRequest request) {
    return commit(request, request.getRank().getNode());
  }

  /// @param lockNode the ID of the member that knows the locks of the transaction, or 0 for none
  CommitResponse commit(CommitRequest request, long lockNode) {
    var first =
        request.getIdempotencyKey().isEmpty()
            ? request.toBuilder().setIdempotencyKey(StoreTransactions.newKey()).build()
            : request;
    var method = key == null ? StoreGrpc.getCommitMethod() : StoreGrpc.getKeyedCommitMethod();
    var order =
        lockNode == 0
            ? calls.shards().leaderOfLast(ranges(first), calls)
            : calls.shards().startingAt(lockNode);
    // A shard stores the failure of a commit, so the request after a rejection can get its outcome.
    var write =
        new KeyedWrite<CommitResponse>(
            calls,
            keyOf(first, !first.getResent()),
            RESEND_LIMIT,
            rejected -> !isOfDroppedKeyspace(rejected),
            (view, ageMillis) ->
                view.writeKeyspaces(
                    method, ageMillis == 0 ? first : resent(first, ageMillis), order));
    try {
      return KeyedWrite.await(write.start(() -> {}));
    } catch (ClientException.Rejected rejected) {
      throw key == null ? explainUnsupportedAdd(first, rejected) : rejected;
    }
  }

  /// @param unsent whether the first request is still to come
  private KeyedWrite.Key keyOf(CommitRequest request, boolean unsent) {
    var slot = WriteKeys.Generated.expired(request.getIdempotencyKey());
    return key == null
        ? new KeyedWrite.Key((unsent ? slot.next() : slot).text(), false)
        : new KeyedWrite.Key(key, true);
  }

  /// A request that the caller has already marked as resent keeps its earlier age, or an unknown
  /// one.
  private static CommitRequest resent(CommitRequest first, long elapsedMillis) {
    if (first.getResent() && first.getAgeMillis() == 0) {
      return first;
    }
    return first.toBuilder()
        .setResent(true)
        .setAgeMillis(first.getAgeMillis() + (int) elapsedMillis)
        .build();
  }

  /// The keys that a commit validates, compares or writes.
  private static List<KeyRange> ranges(CommitRequest request) {
    var ranges = new ArrayList<KeyRange>();
    request.getValidateList().forEach(read -> ranges.add(read.getRange()));
    for (var condition : request.getConditionsList()) {
      var compare = condition.getCompare();
      ranges.add(range(condition.getKeyspace(), compare.getKey(), compare.getRangeEnd()));
    }
    for (var write : request.getWritesList()) {
      var delete = write.getDeleteRange();
      var written =
          switch (write.getChangeCase()) {
            case PUT -> write.getPut().getKey();
            case ADD -> write.getAdd().getKey();
            case EXPIRING_ADD -> write.getExpiringAdd().getKey();
            case DELETE_RANGE, CHANGE_NOT_SET -> delete.getKey();
          };
      ranges.add(range(write.getKeyspace(), written, delete.getRangeEnd()));
    }
    return ranges;
  }

  /// Replaces etcd's error for an unknown service.
  private static ClientException explainUnsupportedAdd(
      CommitRequest request, ClientException.Rejected rejected) {
    boolean adds =
        request.getWritesList().stream().anyMatch(each -> each.hasAdd() || each.hasExpiringAdd());
    if (!adds || !rejected.isUnsupported() || !rejected.errorName().isEmpty()) {
      return rejected;
    }
    var reason =
        "this server has no atomic add, which needs ConcordKV: with etcd, add in a transaction";
    return ClientException.Rejected.of(
        Status.UNIMPLEMENTED.withDescription(reason), rejected.endpoint());
  }

  /// Commits a single add, and returns its sum.
  long add(Add add) {
    var content = CommitRequest.newBuilder().addWrites(AtomicAdds.write("", add));
    for (int attempt = 0; attempt < MAX_ADD_ATTEMPTS; attempt++) {
      var request = content.setIdempotencyKey(StoreTransactions.newKey()).build();
      var response = commit(request);
      if (response.hasSum()) {
        return response.getSum();
      }
      if (response.getCommitted()) {
        var reason = "the add was applied, but its result is no longer known; read the key instead";
        throw new ClientException.OutcomeUnknown(
            reason,
            reason,
            keyOf(request, false).text(),
            calls.preferred(),
            Status.UNKNOWN.withDescription(reason).asRuntimeException());
      }
      if (keyOf(request, false).asksAgain()) {
        var reason =
            "the add was not applied, and never will be with this key: repeat it without the key";
        throw ClientException.Rejected.of(
            Status.FAILED_PRECONDITION.withDescription(reason), calls.preferred());
      }
      // An earlier request with this idempotency key has failed, so a new key is safe.
    }
    throw calls.aborted(
        "the add failed in each of " + MAX_ADD_ATTEMPTS + " attempts, so nothing was written");
  }

  /// No member can tell the outcome of such a commit any more. A new keyspace of the same name
  /// would not know it either, and could execute it again.
  private static boolean isOfDroppedKeyspace(ClientException failure) {
    var name = ErrorNames.of(failure);
    return name.equals("KEYSPACE_NOT_FOUND") || name.equals("KEYSPACE_CLOSING");
  }

  /// Locks keys for a transaction before its commit. A request without keys tells the cluster that
  /// the transaction is alive; without one for 5 s, it loses its locks.
  ///
  /// @return the rank, for all further calls of the transaction
  /// @throws ClientException.Rejected with the code `ABORTED` if another transaction has a lock for
  ///   more than 1 s, or if the transaction was ended because of a deadlock
  @Override
  public LockResponse lock(LockRequest request) {
    try {
      return CallRouter.await(
          calls.writeKeyspaces(StoreGrpc.getLockMethod(), request, atNodeOf(request.getRank())));
    } catch (ClientException.OutcomeUnknown failure) {
      // Nothing was written, and the cluster ends a lost lock.
      throw calls.aborted("no response to a lock request: " + failure.getMessage());
    }
  }

  @Override
  public void release(TransactionRank rank) {
    var request = ReleaseRequest.newBuilder().setRank(rank).build();
    var _ = calls.writeKeyspaces(StoreGrpc.getReleaseMethod(), request, atNodeOf(rank));
  }

  private MemberOrder atNodeOf(TransactionRank rank) {
    return calls.shards().startingAt(rank.getNode());
  }

  /// The transaction can continue without locks.
  @Override
  public boolean isLockFailure(RuntimeException failure) {
    return failure instanceof ClientException;
  }

  @Override
  public boolean isConflict(RuntimeException failure) {
    return failure instanceof ClientException.Rejected rejected
        && (isAborted(rejected) || rejected.errorName().equals("LOCK_TIMEOUT"));
  }

  private static boolean isAborted(ClientException.Rejected rejected) {
    return rejected.code() == Status.Code.ABORTED && !rejected.errorName().equals("LOCK_HELD");
  }

  @Override
  public List<OpenTransaction> transactions(String endpoint) {
    var request = ListTransactionsRequest.getDefaultInstance();
    return CallRouter.await(
            calls.readAt(Endpoint.parse(endpoint), StoreGrpc.getListTransactionsMethod(), request))
        .getTransactionsList();
  }
}
