package io.concordkv.txn;

import io.concordkv.base.ErrorCode;

/// The result of a step of a transaction in one shard. Only [Done] changed keys or locks.
public sealed interface StepResult {
  /// A preparation: the keys are locked. A decision: the transaction has committed. Otherwise: the
  /// step is complete, even if there was nothing to do.
  ///
  /// @param revision the revision of the shard after the step
  record Done(long revision) implements StepResult {}

  /// Another transaction has locked a key. The sender may try again.
  record Locked(TransactionId holder) implements StepResult {}

  /// The transaction cannot commit.
  ///
  /// @param condition the index of the first false condition in the part; -1: the stored failure of
  ///   an earlier attempt, or of a participant
  record Failed(int condition) implements StepResult {}

  /// The transaction cannot commit because of an error other than a false condition: a missing
  /// lease or key, a permission, an alarm, or a limit.
  record Refused(ErrorCode code) implements StepResult {}

  /// The keyspace is closed or the keys belong to another shard. The sender needs a newer shard
  /// map.
  record Moved() implements StepResult {}

  /// An earlier attempt with the same idempotency key has committed.
  record CommittedEarlier() implements StepResult {}

  /// This node lost the leadership first. The step may still be applied.
  record Unknown() implements StepResult {}
}
