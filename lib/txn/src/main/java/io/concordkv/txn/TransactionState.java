package io.concordkv.txn;

import io.concordkv.mvcc.Operation;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The replicated state of a shard about transactions, as the leader has applied it.
public interface TransactionState {
  /// The term of the last applied entry.
  long appliedTerm();

  /// The index of the last applied entry.
  long appliedIndex();

  /// A transaction whose intent excludes the part; null if there is none.
  ///
  /// @param ignored accepts the transactions whose intents do not count
  @Nullable TransactionId holder(Predicate<TransactionId> ignored, Operation.GuardedCommit part);

  /// The number of changes without a transaction that intents have excluded. It only grows.
  long excludedChanges();

  boolean hasIntent(TransactionId transaction);

  /// The rank of a transaction with an intent; null without an intent.
  @Nullable TransactionRank rank(TransactionId transaction);

  /// The transactions with an intent.
  Collection<TransactionId> intents();

  /// The committed transactions of this coordinator that a participant may not have resolved.
  Collection<TransactionId> records();

  /// The other shards of a committed transaction; null without a record of it.
  @Nullable List<Long> participants(TransactionId transaction);

  /// The revision of all writes of a committed transaction with a record. It is 0 if each shard
  /// takes its own next revision.
  long revision(TransactionId transaction);

  /// Whether the shard has stored idempotency keys.
  boolean hasOutcomes();
}
