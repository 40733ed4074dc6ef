package io.concordkv.client.internal.transaction;

import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.LockResponse;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.TransactionRank;

/// The calls that a transaction needs.
public interface StoreCalls {
  /// Reads ranges of several keyspaces, all at one point in time.
  ReadResponse read(ReadRequest request);

  /// Sends a commit, and repeats it with the same idempotency key until the outcome is known.
  CommitResponse commit(CommitRequest request);

  /// Locks keys before the commit, or tells the cluster that the transaction is alive.
  default LockResponse lock(LockRequest request) {
    throw new UnsupportedOperationException("locks are not supported");
  }

  /// Ends the locks of a transaction, without waiting for the response.
  default void release(TransactionRank rank) {}

  /// Whether `failure` of [#lock] only means that the keys are not locked.
  default boolean isLockFailure(RuntimeException failure) {
    return failure instanceof UnsupportedOperationException;
  }

  /// Whether `failure` of a call comes from other transactions, so that the next run may succeed.
  boolean isConflict(RuntimeException failure);
}
