package io.concordkv.client.kv;

import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Runs blocks that stay in one shard, with etcd's `Txn` alone and without turns. Programs use
/// [io.concordkv.client.ConcordClient#transact].
public final class TransactionLoop {
  /// Maximum number of runs.
  public static final int MAX_RUNS = 100;

  /// The way to the client's keyspace.
  public interface Route {
    /// Sends a request, and repeats it only if that is safe. The result is empty if the keys are in
    /// several shards: the request was not executed.
    Optional<TxnResponse> send(TxnRequest request);

    /// The name of the keyspace; empty: the address or the certificate selects it.
    default String keyspace() {
      return "";
    }

    /// Whether the transaction has a chosen idempotency key. All its commits then use the service
    /// `Store`, also those in one shard.
    default boolean isKeyed() {
      return false;
    }

    /// Whether the server is known to have the service `Store`, so that [#commit] works.
    default boolean hasStore() {
      return false;
    }

    /// Notes that etcd or an older member has rejected [#commit].
    default void avoidStore() {}

    /// Sends `Store/Commit` until its outcome is known.
    default CommitResponse commit(CommitRequest request) {
      throw new IllegalStateException(
          "this transaction has only etcd's calls: use client.transact");
    }

    /// Whether the failure of [#commit] comes from other transactions.
    default boolean isConflict(RuntimeException failure) {
      return false;
    }

    /// Whether the keyspace is known to be sharded.
    default boolean sharded() {
      return false;
    }

    /// Grants a lease without renewals in any keyspace, and returns its ID.
    default long grant(String keyspace, long ttlSeconds) {
      throw new IllegalStateException("this transaction cannot grant leases: use client.transact");
    }

    /// The time until the deadline of the transaction.
    default long leftMillis() {
      return Long.MAX_VALUE;
    }

    /// Throws the client's timeout if the deadline has passed.
    default void checkDeadline() {}
  }

  private final Route route;

  /// @param calls sends a transaction, and repeats it only if that is safe
  public TransactionLoop(Function<TxnRequest, TxnResponse> calls) {
    route = request -> Optional.of(calls.apply(request));
  }

  /// Returns the result of the run that was committed.
  ///
  /// @param conflict creates the exception after [#MAX_RUNS] conflicts
  public <T extends @Nullable Object> T run(
      IsolationLevel level,
      Function<OptimisticTransaction, T> block,
      Function<String, RuntimeException> conflict) {
    var queues = new HotKeyQueues(System::nanoTime);
    var turn = new TransactionTurn(queues, Duration.ZERO, route::leftMillis, () -> false);
    return new TransactionEngine(level, route, turn, conflict)
        .run(null, false, TransactionEngine.optimistic(block));
  }
}
