package io.concordkv.client;

import io.concordkv.client.failure.ErrorNames;
import io.concordkv.client.failure.RetryBackoff;
import io.concordkv.client.transaction.StoreCalls;
import io.concordkv.client.transaction.StoreTransactions;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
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
import java.util.List;

/// Reads and atomic commits over several keyspaces. Most programs use
/// [ConcordClient#transact(io.concordkv.client.transaction.TransactionIsolation,
/// java.util.function.Function)].
public final class StoreClient implements StoreCalls {
  /// The time after which a commit without an answer is no longer sent again. Members remember an
  /// idempotency key for 15 minutes.
  static final Duration RESEND_LIMIT = Duration.ofMinutes(2);

  private static final long FIRST_PAUSE_MILLIS = 20;
  private static final long MAX_PAUSE_MILLIS = 1000;

  /// The begin of the answer to a request for a lock that another transaction has. The client must
  /// not simply try again, since the lock may be held for long.

  private final CallRouter calls;

  StoreClient(CallRouter calls) {
    this.calls = calls;
  }

  /// Reads ranges of several keyspaces, all as of one point in time.
  @Override
  public ReadResponse read(ReadRequest request) {
    return CallRouter.await(calls.readKeyspaces(StoreGrpc.getReadMethod(), request));
  }

  /// Commits writes to several keyspaces. Without an answer, the client sends the commit again for
  /// up to 2 minutes: requests with one idempotency key take effect once.
  ///
  /// @param request without a key, it gets a new one
  /// @throws ClientException.OutcomeUnknown if there is still no answer
  @Override
  public CommitResponse commit(CommitRequest request) {
    long start = System.nanoTime();
    long pauseMillis = FIRST_PAUSE_MILLIS;
    var first =
        request.getIdempotencyKey().isEmpty()
            ? request.toBuilder().setIdempotencyKey(StoreTransactions.newKey()).build()
            : request;
    var next = first;
    ClientException.OutcomeUnknown unknown = null;
    while (true) {
      try {
        return CallRouter.await(
            calls.writeKeyspaces(StoreGrpc.getCommitMethod(), next, next.getRank().getNode()));
      } catch (ClientException.OutcomeUnknown failure) {
        unknown = failure;
        next = first.toBuilder().setResent(true).build();
      } catch (ClientException failure) {
        // The earlier request may still take effect, whatever happened to this one.
        if (unknown == null) {
          throw failure;
        } else if (isOfDroppedKeyspace(failure)) {
          throw unknown;
        }
      }
      if (System.nanoTime() - start > RESEND_LIMIT.toNanos() || calls.closed()) {
        throw unknown;
      }
      CallRouter.pause(RetryBackoff.jitter(pauseMillis));
      pauseMillis = Math.min(MAX_PAUSE_MILLIS, 2 * pauseMillis);
    }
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
          calls.writeKeyspaces(StoreGrpc.getLockMethod(), request, request.getRank().getNode()));
    } catch (ClientException.OutcomeUnknown failure) {
      // Nothing was written, and the cluster ends a lost lock.
      throw calls.aborted("no response to a lock request: " + failure.getMessage());
    }
  }

  @Override
  public void release(TransactionRank rank) {
    var request = ReleaseRequest.newBuilder().setRank(rank).build();
    var unused = calls.writeKeyspaces(StoreGrpc.getReleaseMethod(), request, rank.getNode());
  }

  /// The transaction can continue without locks, also with members that do not know them.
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

  /// Lists the transactions that hold locks in the shards that one member leads.
  public List<OpenTransaction> transactions(Endpoint endpoint) {
    var request = ListTransactionsRequest.getDefaultInstance();
    return CallRouter.await(calls.readAt(endpoint, StoreGrpc.getListTransactionsMethod(), request))
        .getTransactionsList();
  }
}
