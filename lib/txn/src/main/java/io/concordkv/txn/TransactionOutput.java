package io.concordkv.txn;

/// What the leader of a shard must do for transactions.
public sealed interface TransactionOutput {
  /// Send `message` to the leader of `shard`.
  record Send(long shard, TransactionMessage message) implements TransactionOutput {}

  /// Propose an entry in the log of the shard, and report its result.
  record Propose(TransactionEntry entry) implements TransactionOutput {}

  /// Tell the gateway the result of its attempt.
  record Answer(TransactionId transaction, AttemptResult result) implements TransactionOutput {}

  /// Tell the gateway the response to a request for locks.
  record AnswerLock(InteractiveLock request, LockAnswer answer) implements TransactionOutput {}

  /// Send a search for a deadlock to the gateway of its target.
  record SendProbe(LockProbe probe) implements TransactionOutput {}

  /// Tell the leader of `shard` to end a transaction that waits there in a deadlock.
  record AbortLock(long shard, TransactionRank rank, String reason) implements TransactionOutput {}
}
