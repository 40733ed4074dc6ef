package io.concordkv.node.maintenance;

/// The guarantees that the caller of a snapshot has given up.
///
/// @param selected whether the caller has selected the keyspace, and so expects no other one
/// @param serializable whether the local state suffices, which may lack acknowledged writes
/// @param plaintext whether the caller accepts a plaintext stream of encrypted data
public record SnapshotScope(boolean selected, boolean serializable, boolean plaintext) {
  /// One keyspace, with all its acknowledged writes.
  public static final SnapshotScope KEYSPACE = new SnapshotScope(true, false, false);
}
