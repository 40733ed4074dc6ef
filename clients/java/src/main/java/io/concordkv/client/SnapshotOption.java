package io.concordkv.client;

/// A guarantee that the caller of [MaintenanceClient#snapshot] gives up.
public enum SnapshotOption {
  /// Needs no quorum. The state may lack acknowledged writes.
  SERIALIZABLE,

  /// Accepts plaintext from a member that encrypts its data, which otherwise refuses the call.
  PLAINTEXT
}
