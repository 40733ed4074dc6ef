package io.concordkv.embedded;

/// The policy for transactions that wait for each other in a cycle.
///
/// A transaction that aborts gets a [DeadlockException] and has lost its locks. It is always the
/// younger one. [ConcordDb#transact] runs it again with its old age, so each transaction succeeds
/// in the end (Rosenkrantz, Stearns and Lewis, TODS 1978). A transaction without locks may wait for
/// any other, and so may a write without a transaction. Such writes never abort.
public enum Deadlocks {
  /// Search for a cycle whenever a transaction has to wait, and abort the youngest transaction in
  /// it. Without a cycle, none aborts.
  DETECT,

  /// A transaction waits only for younger ones. It aborts at once if it would have to wait for an
  /// older one.
  WAIT_DIE,

  /// A transaction waits only for older ones. It aborts the younger ones that it would have to wait
  /// for, unless they are committing. They notice that at their next call.
  WOUND_WAIT
}
