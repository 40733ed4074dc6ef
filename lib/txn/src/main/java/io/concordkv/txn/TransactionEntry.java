package io.concordkv.txn;

import io.concordkv.base.Bytes;
import java.util.List;

/// A log entry that the leader of a shard proposes for a transaction. Each has a [StepResult].
public sealed interface TransactionEntry {
  /// An entry about one transaction.
  sealed interface OfTransaction extends TransactionEntry {
    TransactionId transaction();
  }

  /// Locks the keys of a part and stores its writes as an intent.
  record Prepare(TransactionId transaction, TransactionRank rank, TransactionPart part)
      implements OfTransaction {}

  /// Decides the transaction in the shard of its coordinator. Its application is the commit point.
  ///
  /// @param participants the other shards
  /// @param abort whether the transaction fails in any case
  record Decide(
      TransactionId transaction,
      List<Long> participants,
      Bytes idempotencyKey,
      boolean resent,
      boolean abort,
      TransactionPart part)
      implements OfTransaction {
    public Decide {
      participants = List.copyOf(participants);
    }
  }

  /// Deletes an intent, and applies its writes if the transaction has committed.
  ///
  /// @param revision see [TransactionState#revision]
  record Resolve(TransactionId transaction, boolean committed, long revision)
      implements OfTransaction {}

  /// Deletes the records of transactions that all participants have resolved, and the idempotency
  /// keys of entries up to the index `keysUpTo`.
  record Forget(List<TransactionId> transactions, long keysUpTo) implements TransactionEntry {
    public Forget {
      transactions = List.copyOf(transactions);
    }
  }
}
