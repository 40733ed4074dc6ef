package io.concordkv.node.transaction;

import io.concordkv.txn.InteractiveLock;
import io.concordkv.txn.LockAnswer;
import io.concordkv.txn.LockProbe;
import io.concordkv.txn.TransactionRank;

/// A message about interactive locks between a gateway and the leader of a shard. It may be late,
/// lost or repeated.
sealed interface LockMessage {
  /// From the gateway.
  record Request(InteractiveLock lock) implements LockMessage {}

  /// To the gateway.
  ///
  /// @param number that of the request
  record Answer(long number, LockAnswer answer) implements LockMessage {}

  /// The transaction is alive.
  record Keep(TransactionRank rank) implements LockMessage {}

  record Release(TransactionRank rank) implements LockMessage {}

  /// @param located whether the receiver leads the shard in which the target waits. Otherwise it is
  ///   the gateway of the target, which knows that shard
  record Search(LockProbe probe, boolean located) implements LockMessage {}

  /// Ends a transaction in a deadlock, at the leader of the shard in which it waits.
  record Abort(TransactionRank rank, String reason) implements LockMessage {}
}
