package io.concordkv.txn;

/// What a leader does about transactions that wait for each other's locks. The transaction with the
/// later rank ends in both cases, and can run again.
public enum DeadlockRule {
  /// A transaction with locks never waits for one that goes before it: it ends instead
  /// (*wait-die*). So no deadlock can arise.
  PREVENT,

  /// Find cycles of waiting transactions. The last one in the order of ranks ends.
  DETECT
}
