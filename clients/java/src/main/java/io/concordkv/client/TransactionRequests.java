package io.concordkv.client;

import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.client.internal.transaction.TransactionRoute;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.LockResponse;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.TransactionRank;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The requests of a transaction. After `TOO_MANY_REQUESTS`, each is repeated with a backoff until
/// its timeout, so that the work of the block is not lost.
///
/// @param timeout the time from the start of the transaction to the deadline of `calls`, if any
/// @param block null if the transaction has no chosen idempotency key
record TransactionRequests(
    CallRouter calls, StoreClient store, Duration timeout, @Nullable KeyedBlock block)
    implements TransactionRoute {
  /// A longer timeout would overflow the clock.
  private static final Duration MAX_TIMEOUT = Duration.ofDays(36_500);

  /// Returns the requests of a transaction without a deadline or an idempotency key.
  static TransactionRequests of(CallRouter calls) {
    return new TransactionRequests(calls, new StoreClient(calls), MAX_TIMEOUT, null);
  }

  /// Returns the requests of a transaction that starts now, and has a deadline.
  TransactionRequests within(Duration timeout) {
    var limit = timeout.compareTo(MAX_TIMEOUT) < 0 ? timeout : MAX_TIMEOUT;
    var limited = calls.withDeadline(Deadline.after(limit.toNanos(), TimeUnit.NANOSECONDS));
    return new TransactionRequests(limited, new StoreClient(limited), limit, null);
  }

  /// Returns these requests for a transaction with a chosen key.
  TransactionRequests of(KeyedBlock keyed) {
    return new TransactionRequests(calls, new StoreClient(calls, keyed.key()), timeout, keyed);
  }

  /// Sends a commit without content, which fails if the chosen key was committed.
  void lookUpKey() {
    var request = withBlockFlags(CommitRequest.getDefaultInstance());
    var header = KeyedWrite.header(Objects.requireNonNull(block).key());
    var method = StoreGrpc.getKeyedCommitMethod();
    rejectRepetition(
        repeat(() -> CallRouter.await(calls.call(method, request, CallKind.READ, calls, header))));
  }

  private CommitRequest withBlockFlags(CommitRequest request) {
    return request.toBuilder().setOfBlock(isKeyed()).setWantsEarlierResult(isKeyed()).build();
  }

  private void rejectRepetition(CommitResponse response) {
    if (!response.getEarlierResult().isEmpty()) {
      throw ClientException.Rejected.alreadyCommitted(
          response.getEarlierResult(), calls.preferred());
    }
  }

  private <A> A repeat(Supplier<A> request) {
    long startNanos = System.nanoTime();
    for (int retries = 0; ; retries++) {
      checkDeadline();
      try {
        return request.get();
      } catch (ClientException.OutcomeUnknown unknown) {
        // A new run would send another request, so a generated key is of no use.
        throw block == null ? unknown.of(null, null) : unknown;
      } catch (ClientException failure) {
        if (!KeyedWrite.saysTaken(failure)) {
          checkDeadline();
        }
        long pause = RetryBackoff.millis(retries);
        long spent = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        if (!failure.errorName().equals("TOO_MANY_REQUESTS")
            || spent + pause > calls.options().callTimeout().toMillis()) {
          throw failure;
        }
        calls.pause(pause);
      }
    }
  }

  @Override
  public long leftMillis() {
    return calls.leftMillis();
  }

  @Override
  public void checkDeadline() {
    if (calls.leftMillis() == 0) {
      throw calls.overdue(
          "the transaction", timeout, "its deadline has passed, and nothing was written");
    }
  }

  /// Several members may get the request: an unused lease just expires.
  @Override
  public long grant(String keyspace, long ttlSeconds) {
    var method = LeaseGrpc.getLeaseGrantMethod();
    var request = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
    return repeat(() ->
            CallRouter.await(
                keyspace.isEmpty()
                    ? calls.read(method, request)
                    : calls.readIn(keyspace, method, request)))
        .getID();
  }

  @Override
  public String keyspace() {
    return calls.options().keyspace();
  }

  @Override
  public boolean isKeyed() {
    return block != null;
  }

  @Override
  public boolean hasStore() {
    return calls.members().getFirst().hasStore();
  }

  @Override
  public void avoidStore() {
    calls.members().getFirst().avoidStore();
  }

  @Override
  public boolean sharded() {
    return calls.shards().sharded();
  }

  @Override
  public Optional<TxnResponse> send(TxnRequest request) {
    try {
      return calls.shards().spansShards(request)
          ? Optional.empty()
          : Optional.of(repeat(() -> new KvClient(calls).txn(request)));
    } catch (ClientException.Rejected refused) {
      // A commit permits more operations, and is smaller, because it names no scanned key.
      var name = refused.errorName();
      boolean large = name.equals("TOO_MANY_OPERATIONS") || name.equals("REQUEST_TOO_LARGE");
      if ((large && calls.shards().sharded()) || name.equals("KEYSPACE_IS_SHARDED")) {
        return Optional.empty();
      } else if (name.equals("TOO_MANY_OPERATIONS")) {
        throw refused.withAdvice(
            "each key that the transaction reads or scans is a condition, "
                + "and --max-txn-ops allows 128 conditions and 128 writes by default");
      }
      throw refused;
    }
  }

  @Override
  public ReadResponse read(ReadRequest request) {
    return repeat(() -> store.read(request));
  }

  @Override
  public CommitResponse commit(CommitRequest request) {
    return commit(request, request.getRank().getNode());
  }

  @Override
  public CommitResponse commitWithoutLocks(CommitRequest request) {
    return commit(request, 0);
  }

  private CommitResponse commit(CommitRequest request, long lockNode) {
    try {
      var response = repeat(() -> store.commit(withBlockFlags(request), lockNode));
      rejectRepetition(response);
      if (block != null && response.getCommitted() && request.getWritesCount() > 0) {
        block.wrote();
      }
      return response;
    } catch (ClientException.OutcomeUnknown unknown) {
      if (request.getWritesCount() == 0) {
        checkDeadline();
      }
      throw unknown;
    }
  }

  @Override
  public LockResponse lock(LockRequest request) {
    return repeat(() -> store.lock(request));
  }

  @Override
  public void release(TransactionRank rank) {
    // The locks must also end after the deadline.
    new StoreClient(calls.withDeadline(null)).release(rank);
  }

  @Override
  public boolean isLockFailure(RuntimeException failure) {
    return store.isLockFailure(failure);
  }

  @Override
  public boolean isConflict(RuntimeException failure) {
    return store.isConflict(failure);
  }
}
