package io.concordkv.embedded;

/// The effect of concurrent transactions on each other. A transaction always sees its own writes.
/// Others see all of them after its commit, or none.
///
/// The locks of a [Control#PESSIMISTIC] transaction, and its conflicts:
///
/// | level | `get`, `scan` | `getForUpdate`, `scanForUpdate` | `put`, `delete` | commit |
/// |---|---|---|---|---|
/// | READ_COMMITTED | none | the key, the range: exclusive | the key: exclusive | never conflicts |
/// | SNAPSHOT | none | the same; conflicts if written since the snapshot | the same; conflicts likewise | never conflicts |
/// | SERIALIZABLE | the key, the range: shared | the key, the range: exclusive | the key: exclusive | never conflicts |
///
/// A transaction holds its locks until its commit has a number, or until it is closed. An exclusive
/// lock prevents others from locking or writing the key. A shared lock prevents others from writing
/// it and from locking it exclusively. A range lock includes all keys that can be in the range.
/// Each call that needs a lock can throw a [LockTimeoutException] or a [DeadlockException]. The
/// commit throws a [DeadlockException] only with [Deadlocks#WOUND_WAIT].
public enum Isolation {
  /// Each read sees the latest committed value, so two reads of a key may differ. The last commit
  /// wins, so updates can be lost. Never conflicts. A pessimistic transaction loses no update to
  /// keys that it reads with `getForUpdate` or `scanForUpdate`.
  READ_COMMITTED,

  /// All reads see one snapshot: that of the start, or in a pessimistic transaction that of the
  /// first read or lock. If two concurrent transactions write the same key, the first commit wins
  /// and the other transaction conflicts; a pessimistic one already when it locks the key. Two
  /// transactions may each read a key that the other writes (write skew).
  SNAPSHOT,

  /// The result is the same as if the transactions had run one after the other, in the order of
  /// their commits.
  ///
  /// All reads of an optimistic transaction see the snapshot of its start. It conflicts if a key
  /// that it read, or any key in a range that it scanned, was written since. Without writes it
  /// never conflicts. A pessimistic transaction locks the keys that it reads. It sees their latest
  /// values, which do not change until it ends.
  SERIALIZABLE
}
