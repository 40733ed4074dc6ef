package io.concordkv.client.transaction;

/// The effect of concurrent writes on a [ClientTransaction]. At each level, other clients see all
/// writes of a transaction or none.
public enum TransactionIsolation {
  /// Each read returns the newest committed data. The commit never fails because of other clients,
  /// so it can overwrite their changes.
  READ_COMMITTED,

  /// As [#SERIALIZABLE], which promises more.
  SNAPSHOT,

  /// Transactions take effect one after the other, in the order of real time. All reads of a run
  /// see the state at one point in time. The block runs again if a key that it read has changed
  /// before the commit.
  SERIALIZABLE;

  boolean checksReads() {
    return this != READ_COMMITTED;
  }
}
