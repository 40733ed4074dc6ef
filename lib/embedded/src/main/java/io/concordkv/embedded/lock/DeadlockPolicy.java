package io.concordkv.embedded.lock;

/// The rule by which the lock table resolves or prevents deadlocks. A transaction with a higher
/// number is younger; the younger transaction always aborts.
public enum DeadlockPolicy {
  /// Search for a cycle whenever a transaction has to wait, and abort the youngest member.
  DETECT,

  /// A transaction that would wait for an older one aborts.
  WAIT_DIE,

  /// A transaction aborts the younger ones that it would wait for.
  WOUND_WAIT
}
