package io.concordkv.client.internal.transaction;

import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import java.util.Optional;

/// The connection of one transaction to the cluster: the service `Store`, etcd's `Txn` in the
/// client's keyspace, and the deadline.
public interface TransactionRoute extends StoreCalls {
  /// Sends a request, and repeats it only if that is safe. The result is empty if the keys are in
  /// several shards: the request was not executed.
  Optional<TxnResponse> send(TxnRequest request);

  /// Grants a lease without renewals in any keyspace, and returns its ID.
  long grant(String keyspace, long ttlSeconds);

  /// The name of the client's keyspace, or empty if the address or the certificate selects it.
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

  /// Notes that the server has rejected [#commit] for a block that stays in one shard.
  default void avoidStore() {}

  /// Sends a commit that need not go to the member in its rank.
  default CommitResponse commitWithoutLocks(CommitRequest request) {
    return commit(request);
  }

  /// Whether the keyspace is known to be sharded.
  default boolean sharded() {
    return false;
  }

  /// The time until the deadline of the transaction.
  default long leftMillis() {
    return Long.MAX_VALUE;
  }

  /// Throws the client's timeout if the deadline has passed.
  default void checkDeadline() {}
}
