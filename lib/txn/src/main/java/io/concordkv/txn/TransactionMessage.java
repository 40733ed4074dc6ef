package io.concordkv.txn;

/// A message between the leaders of two shards. It may be late, lost or repeated.
public sealed interface TransactionMessage {
  TransactionId transaction();

  /// Asks a participant for its vote.
  ///
  /// @param waitMillis the time for which the participant may wait for locks, or 0 if it must not
  ///   wait
  record Prepare(
      TransactionId transaction, TransactionRank rank, long waitMillis, TransactionPart part)
      implements TransactionMessage {}

  /// The response to [Prepare]. After [StepResult.Done], the participant keeps its locks until it
  /// learns the outcome.
  record Vote(TransactionId transaction, long shard, StepResult result)
      implements TransactionMessage {}

  /// Tells a participant the outcome.
  ///
  /// @param revision see [TransactionState#revision]
  record Resolve(TransactionId transaction, boolean committed, long revision)
      implements TransactionMessage {
    public Resolve(TransactionId transaction, boolean committed) {
      this(transaction, committed, 0);
    }
  }

  /// The participant has applied its part of a committed transaction.
  record Resolved(TransactionId transaction, long shard) implements TransactionMessage {}

  /// Asks the coordinator for the outcome.
  record StatusQuery(TransactionId transaction, long shard) implements TransactionMessage {}

  /// The response to [StatusQuery]. It is final.
  ///
  /// @param revision see [TransactionState#revision]
  record StatusReply(TransactionId transaction, boolean committed, long revision)
      implements TransactionMessage {
    public StatusReply(TransactionId transaction, boolean committed) {
      this(transaction, committed, 0);
    }
  }
}
