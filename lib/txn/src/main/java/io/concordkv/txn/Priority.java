package io.concordkv.txn;

/// The priority classes of transactions, from the lowest to the highest. The ordinals are stored.
public enum Priority {
  LOW,
  NORMAL,
  HIGH,
  /// Work of the cluster itself.
  SYSTEM
}
