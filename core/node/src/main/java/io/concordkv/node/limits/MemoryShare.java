package io.concordkv.node.limits;

import io.concordkv.base.budget.MemoryUse;

/// The part of one memory limit of a member that a keyspace holds with all its shards. Internal.
///
/// @param roomBytes its possible growth, if the other keyspaces keep their sizes
public record MemoryShare(String keyspace, MemoryUse use, long heldBytes, long roomBytes) {
  /// From 0 to 1, at which the member rejects the keyspace's growth.
  public double usedRatio() {
    return heldBytes == 0 ? 0 : (double) heldBytes / (heldBytes + roomBytes);
  }
}
