package io.concordkv.node.maintenance;

/// The data that the caller of a snapshot has agreed to miss.
///
/// @param selected whether the caller has selected the keyspace, and so expects no other one
/// @param serializable whether the local state suffices, which may lack acknowledged writes
public record SnapshotScope(boolean selected, boolean serializable) {
  /// One keyspace, with all its acknowledged writes.
  public static final SnapshotScope KEYSPACE = new SnapshotScope(true, false);
}
